#include "daemon/config/runtimes.h"

#include "container/runtimes.h"
#include "daemon/config/options.h"
#include "sys/process/find_program.h"

namespace panal {

static constexpr const char* kRuncShim = "io.containerd.runc.v2";

static Result<> check_runtime(const std::string& name, const RuntimeSetting& r) {
  const auto bad = [&](const std::string& why) {
    return fail(Code::kInvalid, "runtime " + name + ": " + why);
  };
  if (name == "runc") return fail(Code::kInvalid, "runtime name 'runc' is reserved");
  if (r.path.empty() && r.type.empty()) return bad("either a runtimeType or a path must be configured");
  if (!r.path.empty() && !r.type.empty())
    return bad("cannot configure both path and runtimeType for the same runtime");
  if (r.path.empty() && !(r.args.empty() && r.own_args.empty()))
    return bad("args cannot be used with a runtimeType runtime");
  return {};
}

static RuntimeProgram program_of(const std::string& name, const RuntimeSetting& r) {
  RuntimeProgram out{name, r.path, r.own_args};
  out.args.insert(out.args.end(), r.args.begin(), r.args.end());
  if (!r.type.empty()) out.path = r.options.binary_name.empty() ? "crun" : r.options.binary_name;
  return out;
}

Result<> settle_runtimes(DaemonOptions& o) {
  const auto no_effect = [&](const std::string& what, const std::string& why) {
    o.warnings.push_back(what + " has no effect: " + why);
  };
  o.runtime_programs.clear();
  for (const auto& [name, setting] : o.runtimes) {
    TRYV(check_runtime(name, setting));
    if (!setting.type.empty() && setting.type != kRuncShim) {
      no_effect("runtimes=" + name,
                setting.type + " is a containerd shim; set path to the runtime's executable instead");
      continue;
    }
    const RuntimeProgram program = program_of(name, setting);
    if (!setting.options.root.empty())
      no_effect("runtimes=" + name + " option Root", "Panal keeps runtime state in the exec root");
    if (setting.options.systemd_cgroup)
      no_effect("runtimes=" + name + " option SystemdCgroup", "the cgroup driver is cgroupfs");
    if (find_program(program.path).empty())
      no_effect("runtimes=" + name, "the executable " + program.path + " was not found");
    o.runtime_programs[name] = program;
  }
  const std::string& wanted = o.default_runtime;
  const auto chosen = o.runtime_programs.find(wanted);
  if (chosen == o.runtime_programs.end()) {
    if (is_own_runtime(wanted) && !wanted.empty()) return {};
    return fail(Code::kInvalid, "specified default runtime '" + wanted + "' does not exist");
  }
  // Others may be there for their walls: without them containers do not start.
  const std::string& path = chosen->second.path;
  if (!path.contains("nvidia-container-runtime") || !find_program(path).empty()) return {};
  no_effect("default-runtime=" + wanted,
            "the executable " + path + " was not found; use --gpus to give containers access to GPUs");
  o.default_runtime = "runc";
  return {};
}

}  // namespace panal
