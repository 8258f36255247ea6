#include "dockerfile/arguments.h"

#include "base/text.h"
#include "container/oci_spec.h"
#include "dockerfile/plan.h"

namespace panal {

static bool is_proxy_arg(const std::string& name) {
  static const std::set<std::string> kNames = {"http_proxy", "https_proxy", "ftp_proxy", "no_proxy",
                                               "all_proxy"};
  return kNames.contains(lower(name));
}

std::optional<std::string> BuildArguments::provided(const std::string& name) const {
  const auto it = provided_.find(name);
  return it == provided_.end() ? std::nullopt : it->second;
}

Result<> BuildArguments::resolve_globals(const Dockerfile& file, const ImagePlatform& platform,
                                         const std::string& target) {
  const auto set_platform = [this](const std::string& prefix, const ImagePlatform& value) {
    globals_[prefix + "PLATFORM"] = value.text();
    globals_[prefix + "OS"] = value.os;
    globals_[prefix + "ARCH"] = value.architecture;
    globals_[prefix + "VARIANT"] = value.variant;
  };
  set_platform("BUILD", host_platform());
  set_platform("TARGET", platform);
  const std::string& target_stage = target.empty() ? file.stages.back().name : target;
  globals_["TARGETSTAGE"] = target_stage.empty() ? "default" : target_stage;
  // --build-arg overrides a predefined argument. The OS versions are not set above, so they default to "".
  for (const auto& name : platform_arg_names()) {
    std::string& value = globals_[name];
    value = provided(name).value_or(value);
  }

  // These are the ARGs before the first FROM. --build-arg takes precedence over their defaults.
  for (const auto& instruction : file.arguments) {
    for (size_t i = 0; i < instruction.pairs.size(); ++i) {
      const auto& [name, default_value] = instruction.pairs[i];
      mark_declared(name);
      if (const auto value = provided(name)) {
        globals_[name] = *value;
      } else if (instruction.has_value[i]) {
        TRY(globals_[name], expand_word(default_value, file.escape, globals()));
      }
    }
  }

  const std::string epoch = provided("SOURCE_DATE_EPOCH").value_or("");
  if (epoch.empty()) return {};
  const auto seconds = parse_int(epoch);
  if (!seconds || *seconds < 0)
    return fail(Code::kInvalid, "invalid SOURCE_DATE_EPOCH: " + epoch.substr(0, 64));
  source_date_epoch_ = seconds;
  return {};
}

// Proxy variables, SOURCE_DATE_EPOCH and BUILDKIT_* take effect without an ARG, so they are never unused.
std::vector<std::string> BuildArguments::unused() const {
  std::vector<std::string> names;
  for (const auto& [name, value] : provided_)
    if (!declared_.contains(name) && !is_proxy_arg(name) && name != "SOURCE_DATE_EPOCH" &&
        !name.starts_with("BUILDKIT_"))
      names.push_back(name);
  return names;
}

// Proxy variables are predefined, so their --build-arg values are visible without an ARG.
std::optional<std::string> StageArguments::lookup(const std::string& name,
                                                  const std::vector<std::string>& env) const {
  if (overriding_env_.contains(name)) return values_.at(name);
  if (auto value = env_value(env, name)) return value;
  if (const auto it = values_.find(name); it != values_.end()) return it->second;
  return is_proxy_arg(name) ? build_->provided(name) : std::nullopt;
}

Result<> StageArguments::declare(const Instruction& instruction, char escape,
                                 const std::vector<std::string>& env) {
  const Variables variables = [&](const std::string& name) { return lookup(name, env); };
  // --build-arg takes precedence over the default. An ARG with neither keeps its earlier value in this stage,
  // or else imports the global argument.
  for (size_t i = 0; i < instruction.pairs.size(); ++i) {
    const auto& [name, default_value] = instruction.pairs[i];
    build_->mark_declared(name);
    if (const auto value = build_->provided(name)) {
      values_[name] = value;
    } else if (instruction.has_value[i]) {
      TRY(values_[name], expand_word(default_value, escape, variables));
    } else if (!values_[name]) {
      values_[name] = build_->globals()(name);
    }
    // In BuildKit, an ARG overrides an earlier ENV of the same name. In the legacy builder, ENV always wins.
    if (dialect_ == Dialect::kBuildKit && values_[name]) overriding_env_.insert(name);
  }
  return {};
}

std::vector<std::string> StageArguments::run_environment(const std::vector<std::string>& env) const {
  std::vector<std::string> entries;
  for (const auto& [name, value] : values_)
    // An argument is omitted if it has no value, or if an ENV variable of that name takes precedence.
    if (value && (overriding_env_.contains(name) || !env_value(env, name)))
      entries.push_back(name + "=" + *value);
  return entries;
}

std::vector<std::string> StageArguments::proxy_environment() const {
  std::vector<std::string> entries;
  for (const auto& [name, value] : build_->all_provided()) {
    // A proxy variable that an ARG has declared is an ordinary argument, which run_environment() returns.
    if (!value || !is_proxy_arg(name) || values_.contains(name)) continue;
    if (dialect_ == Dialect::kClassic) {
      entries.push_back(name + "=" + *value);
      continue;
    }
    // Programs read either the lowercase or the uppercase name, so BuildKit sets both.
    entries.push_back(lower(name) + "=" + *value);
    entries.push_back(upper(name) + "=" + *value);
  }
  return entries;
}

}  // namespace panal
