// Docker documents the format of its profiles in "Seccomp security profiles for Docker".
#include "container/seccomp.h"

#include <algorithm>
#include <array>

#include "base/json.h"
#include "base/text.h"
#include "container/seccomp_builtin_profile.h"

namespace panal {
namespace {

struct Argument {
  unsigned index = 0;
  uint64_t value = 0, value_two = 0;
  std::string op;
};
template <class A>
void fields(A& a, Argument& x) {
  a("index", x.index);
  a("value", x.value);
  a("valueTwo", x.value_two);
  a("op", x.op);
}
struct Condition {
  std::vector<std::string> caps, arches;
  std::string min_kernel;
};
template <class A>
void fields(A& a, Condition& c) {
  a("caps", c.caps);
  a("arches", c.arches);
  a("minKernel", c.min_kernel);
}
struct Rule {
  std::string name, action;
  std::vector<std::string> names;
  std::vector<Argument> args;
  std::optional<int64_t> errno_ret;
  Condition includes, excludes;
};
template <class A>
void fields(A& a, Rule& r) {
  a("name", r.name);
  a("names", r.names);
  a("action", r.action);
  a("args", r.args);
  a("errnoRet", r.errno_ret);
  a("includes", r.includes);
  a("excludes", r.excludes);
}
struct ArchMap {
  std::string architecture;
  std::vector<std::string> sub_architectures;
};
template <class A>
void fields(A& a, ArchMap& m) {
  a("architecture", m.architecture);
  a("subArchitectures", m.sub_architectures);
}
struct Profile {
  std::string default_action;
  std::optional<int64_t> default_errno;
  std::vector<std::string> architectures, flags;
  std::vector<ArchMap> arch_map;
  std::vector<Rule> rules;
};
template <class A>
void fields(A& a, Profile& p) {
  a("defaultAction", p.default_action);
  a("defaultErrnoRet", p.default_errno);
  a("architectures", p.architectures);
  a("flags", p.flags);
  a("archMap", p.arch_map);
  a("syscalls", p.rules);
  a.reject("listenerPath");
  a.reject("listenerMetadata");
}

constexpr size_t kMaxRules = 4096, kMaxNames = 65536;

template <size_t N>
Result<> check_one_of(const std::array<std::string_view, N>& known, const std::string& value,
                      const char* kind) {
  if (std::ranges::find(known, std::string_view(value)) != known.end()) return {};
  return fail(Code::kInvalid, std::string("unknown ") + kind + " \"" + value.substr(0, 64) + "\"");
}
Result<> check_action(const std::string& action) {
  static constexpr std::array<std::string_view, 8> kKnown = {
      "SCMP_ACT_KILL",  "SCMP_ACT_KILL_PROCESS", "SCMP_ACT_KILL_THREAD", "SCMP_ACT_TRAP",
      "SCMP_ACT_ERRNO", "SCMP_ACT_TRACE",        "SCMP_ACT_ALLOW",       "SCMP_ACT_LOG"};
  return check_one_of(kKnown, action, "action");
}

std::optional<std::pair<int64_t, int64_t>> parse_kernel_version(const std::string& text) {
  const auto parts = split(text, '.');
  const auto major = parse_int(parts[0]), minor = parts.size() > 1 ? parse_int(parts[1]) : 0;
  if (!major || !minor) return std::nullopt;
  return std::pair{*major, *minor};
}

// Validates the actions, flags, conditions and argument comparisons of a profile, and its size. System call
// names are not validated here, because only the runtime's libseccomp knows which ones exist.
Result<> check_profile(const Profile& p) {
  static constexpr std::array<std::string_view, 7> kOperators = {
      "SCMP_CMP_NE", "SCMP_CMP_LT", "SCMP_CMP_LE",       "SCMP_CMP_EQ",
      "SCMP_CMP_GE", "SCMP_CMP_GT", "SCMP_CMP_MASKED_EQ"};
  static constexpr std::array<std::string_view, 3> kFlags = {
      "SECCOMP_FILTER_FLAG_LOG", "SECCOMP_FILTER_FLAG_SPEC_ALLOW", "SECCOMP_FILTER_FLAG_TSYNC"};
  TRYV(check_action(p.default_action));
  if (!p.architectures.empty() && !p.arch_map.empty())
    return fail(Code::kInvalid,
                "both 'architectures' and 'archMap' are specified in the seccomp profile, use either "
                "'architectures' or 'archMap'");
  for (const auto& flag : p.flags) TRYV(check_one_of(kFlags, flag, "flag"));
  size_t names = 0;
  for (const auto& r : p.rules) {
    if (!r.name.empty() && !r.names.empty())
      return fail(
          Code::kInvalid,
          "both 'name' and 'names' are specified in the seccomp profile, use either 'name' or 'names'");
    TRYV(check_action(r.action));
    for (const Condition* condition : {&r.includes, &r.excludes})
      if (!condition->min_kernel.empty() && !parse_kernel_version(condition->min_kernel))
        return fail(Code::kInvalid, "invalid minKernel \"" + condition->min_kernel.substr(0, 64) +
                                        "\": expected MAJOR.MINOR, such as 4.8");
    for (const auto& arg : r.args) {
      TRYV(check_one_of(kOperators, arg.op, "operator"));
      if (arg.index > 5)
        return fail(Code::kInvalid, "argument index " + std::to_string(arg.index) + " is out of range 0-5");
    }
    names += r.names.size();
  }
  if (p.rules.size() > kMaxRules || names > kMaxNames)
    return fail(Code::kInvalid, "a profile can have at most 4096 rules and 65536 system call names");
  return {};
}

bool contains_any(const std::vector<std::string>& wanted, const std::vector<std::string>& available) {
  return std::ranges::any_of(
      wanted, [&](const std::string& w) { return std::ranges::find(available, w) != available.end(); });
}
bool kernel_at_least(const std::string& text, const SeccompHost& m) {
  const auto wanted = parse_kernel_version(text);
  return wanted && std::pair<int64_t, int64_t>{m.kernel_major, m.kernel_minor} >= *wanted;
}
// A rule applies if none of its "excludes" conditions and all of its "includes" conditions hold.
bool rule_applies(const Rule& r, const std::vector<std::string>& caps, const SeccompHost& m) {
  const std::vector<std::string> arch = {m.architecture};
  const Condition &includes = r.includes, &excludes = r.excludes;
  if (contains_any(excludes.arches, arch) || contains_any(excludes.caps, caps) ||
      (!excludes.min_kernel.empty() && kernel_at_least(excludes.min_kernel, m)))
    return false;
  if (!includes.arches.empty() && !contains_any(includes.arches, arch)) return false;
  if (!std::ranges::all_of(
          includes.caps, [&](const std::string& cap) { return std::ranges::find(caps, cap) != caps.end(); }))
    return false;
  return includes.min_kernel.empty() || kernel_at_least(includes.min_kernel, m);
}

// Returns libseccomp's name for an architecture such as "amd64", or an empty string if it is unknown.
std::string_view native_architecture(const std::string& docker_name) {
  static constexpr std::array<std::pair<std::string_view, std::string_view>, 7> kNames = {
      {{"amd64", "SCMP_ARCH_X86_64"},
       {"arm64", "SCMP_ARCH_AARCH64"},
       {"arm", "SCMP_ARCH_ARM"},
       {"386", "SCMP_ARCH_X86"},
       {"ppc64le", "SCMP_ARCH_PPC64LE"},
       {"s390x", "SCMP_ARCH_S390X"},
       {"riscv64", "SCMP_ARCH_RISCV64"}}};
  for (const auto& [name, scmp] : kNames)
    if (name == docker_name) return scmp;
  return "";
}

JsonObject rule_json(const Rule& r) {
  JsonArray names, args;
  for (const auto& n : r.names) names.push_back(Json(n));
  if (!r.name.empty()) names.push_back(Json(r.name));
  for (const auto& a : r.args)
    args.push_back(
        JsonObject{{"index", a.index}, {"value", a.value}, {"valueTwo", a.value_two}, {"op", a.op}});
  JsonObject out{{"names", std::move(names)}, {"action", r.action}};
  if (r.errno_ret) out["errnoRet"] = *r.errno_ret;
  if (!args.empty()) out["args"] = std::move(args);
  return out;
}

}  // namespace

Result<std::string> seccomp_config(const std::string& profile, const std::vector<std::string>& caps,
                                   const SeccompHost& machine) {
  auto parsed = decode_json<Profile>(profile);
  if (!parsed) return fail(wrap("Decoding seccomp profile failed", parsed.error()));
  if (auto valid = check_profile(*parsed); !valid)
    return fail(wrap("invalid seccomp profile", valid.error()));
  Profile& p = *parsed;
  // A profile has either a fixed list of architectures, or an archMap from which this host's entry is taken.
  std::vector<std::string> architectures = p.architectures;
  for (const auto& m : p.arch_map)
    if (m.architecture == native_architecture(machine.architecture)) {
      architectures = {m.architecture};
      architectures.insert(architectures.end(), m.sub_architectures.begin(), m.sub_architectures.end());
    }
  std::erase_if(p.rules, [&](const Rule& r) { return !rule_applies(r, caps, machine); });
  JsonArray rules;
  for (const auto& r : p.rules) rules.push_back(rule_json(r));
  JsonObject out{{"defaultAction", p.default_action}};
  if (p.default_errno) out["defaultErrnoRet"] = *p.default_errno;
  out["architectures"] = to_json(architectures);
  if (!p.flags.empty()) out["flags"] = to_json(p.flags);
  out["syscalls"] = std::move(rules);
  return dump(out);
}

SeccompProfiles::SeccompProfiles(std::string setting, std::string text, SeccompHost machine)
    : setting_(std::move(setting)), text_(std::move(text)), machine_(std::move(machine)) {}

Result<> SeccompProfiles::check() const {
  if (setting_ == "unconfined" || setting_ == "builtin") return {};
  TRYV(seccomp_config(text_, {}, machine_));
  return {};
}

Result<std::string> SeccompProfiles::config(const SecurityOptions& options, bool privileged,
                                            const std::vector<std::string>& capabilities) const {
  const std::string profile = !options.seccomp.empty() ? options.seccomp
                              : privileged             ? "unconfined"
                                                       : setting_;
  if (profile == "unconfined") return std::string();
  // A container's own profile is not cached. Only the built-in one and the daemon's file are.
  if (!options.seccomp.empty() && profile != "builtin")
    return seccomp_config(options.seccomp, capabilities, machine_);
  const bool builtin = profile == "builtin";
  const std::pair key{builtin, capabilities};
  if (auto it = translated_.find(key); it != translated_.end()) return it->second;
  TRY(std::string translated,
      seccomp_config(builtin ? builtin_seccomp_profile() : text_, capabilities, machine_));
  // Clients can request any number of capability sets, so the cache is bounded.
  if (translated_.size() >= 64) translated_.clear();
  return translated_[key] = std::move(translated);
}

}  // namespace panal
