#include "daemon/config/runtimes.h"

#include "container/runtimes.h"
#include "daemon/config/options.h"
#include "sys/process/find_program.h"

namespace panal {

static constexpr const char* kRuncShim = "io.containerd.runc.v2";

static Result<> validate_runtime(const std::string& name, const RuntimeSetting& setting) {
  const auto invalid = [&](const std::string& reason) {
    return fail(Code::kInvalid, "runtime " + name + ": " + reason);
  };
  if (name == "runc") return fail(Code::kInvalid, "runtime name 'runc' is reserved");
  if (setting.path.empty() && setting.type.empty())
    return invalid("either a runtimeType or a path must be configured");
  if (!setting.path.empty() && !setting.type.empty())
    return invalid("cannot configure both path and runtimeType for the same runtime");
  if (setting.path.empty() && !(setting.args.empty() && setting.nvidia_args.empty()))
    return invalid("args cannot be used with a runtimeType runtime");
  return {};
}

static NamedRuntime program_of(const std::string& name, const RuntimeSetting& setting) {
  NamedRuntime out{name, setting.path, setting.nvidia_args};
  out.args.insert(out.args.end(), setting.args.begin(), setting.args.end());
  // Only the runc shim type gets here. Panal has no shims, so it runs the binary directly.
  if (!setting.type.empty())
    out.path = setting.options.binary_name.empty() ? "crun" : setting.options.binary_name;
  return out;
}

Result<> resolve_runtimes(DaemonOptions& options) {
  const auto warn_no_effect = [&](const std::string& subject, const std::string& reason) {
    options.warnings.push_back(subject + " has no effect: " + reason);
  };
  options.runtime_programs.clear();
  for (const auto& [name, setting] : options.runtimes) {
    TRYV(validate_runtime(name, setting));
    // Panal runs no containerd shims. The runc shim only wraps an OCI runtime, which Panal can run directly.
    if (!setting.type.empty() && setting.type != kRuncShim) {
      warn_no_effect("runtimes=" + name,
                     setting.type + " is a containerd shim; set path to the runtime's executable instead");
      continue;
    }
    const NamedRuntime program = program_of(name, setting);
    if (!setting.options.root.empty())
      warn_no_effect("runtimes=" + name + " option Root", "Panal keeps runtime state in the exec root");
    if (setting.options.systemd_cgroup)
      warn_no_effect("runtimes=" + name + " option SystemdCgroup", "the cgroup driver is cgroupfs");
    if (find_program(program.path).empty())
      warn_no_effect("runtimes=" + name, "the executable " + program.path + " was not found");
    options.runtime_programs[name] = program;
  }
  const std::string& default_name = options.default_runtime;
  const auto chosen = options.runtime_programs.find(default_name);
  if (chosen == options.runtime_programs.end()) {
    if (is_builtin_runtime(default_name) && !default_name.empty()) return {};
    return fail(Code::kInvalid, "specified default runtime '" + default_name + "' does not exist");
  }
  // Only a missing NVIDIA runtime falls back to the built-in one. Another runtime may be a sandbox, so
  // containers must fail instead of starting without it.
  const std::string& path = chosen->second.path;
  if (!path.contains("nvidia-container-runtime") || !find_program(path).empty()) return {};
  warn_no_effect("default-runtime=" + default_name,
                 "the executable " + path + " was not found; use --gpus to give containers access to GPUs");
  options.default_runtime = "runc";
  return {};
}

}  // namespace panal
