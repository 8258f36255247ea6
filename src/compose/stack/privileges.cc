#include "compose/stack/privileges.h"

#include <set>

#include "compose/plan/requests.h"
#include "compose/spec/map_index.h"
#include "compose/spec/security_option.h"

namespace panal::compose {
namespace {

// Returns the names in upper case with "CAP_". ALL replaces every other name. RESET is a keyword of the
// Docker CLI, not a capability, and is dropped.
std::set<std::string> capability_set(const std::vector<std::string>& names) {
  std::set<std::string> out;
  for (const std::string& entry : names) {
    const std::string name = upper(trim(entry));
    if (name == "ALL") return {name};
    if (name != "RESET") out.insert(name.starts_with("CAP_") ? name : "CAP_" + name);
  }
  return out;
}

// Applies one entry of `security_opt`.
Result<> add_option(Privileges& out, const Project& project, const std::string& text) {
  const SecurityOption option(text);
  if (option.name == "no-new-privileges" && (option.value.empty() || parse_bool(option.value))) {
    out.no_new_privileges = parse_bool(option.value).value_or(true);
  } else if (option.names_seccomp_file()) {
    TRY(const std::string profile, seccomp_profile(project, option.value));
    out.seccomp = {.mode = "custom", .profile = profile};
  } else if (option.name == "seccomp" && (option.value == "unconfined" || option.value == "builtin")) {
    out.seccomp = {.mode = option.value == "builtin" ? "default" : "unconfined"};
  } else if (option.name == "apparmor" &&
             (option.value == "unconfined" || option.value == "docker-default")) {
    out.apparmor.mode = option.value == "unconfined" ? "disabled" : "default";
  } else if (option.name == "label" && option.value == "disable") {
    out.selinux.disable = true;
  } else {
    return fail(Code::kUnsupported, text +
                                        " is not supported; a service can set no-new-privileges, seccomp, "
                                        "apparmor=unconfined and label=disable");
  }
  return {};
}

}  // namespace

Result<Privileges> stack_privileges(const Project& project, const YamlNode& service) {
  Privileges out;
  for (const YamlNode& item : field_or_empty(service, "security_opt").items)
    TRYV(add_option(out, project, item.text));
  return out;
}

void normalize_capabilities(ContainerSpec& container) {
  const std::set<std::string> added = capability_set(container.cap_add);
  const std::set<std::string> dropped = capability_set(container.cap_drop);
  container.cap_add.assign(added.begin(), added.end());
  // A capability that is both added and dropped counts as added.
  container.cap_drop.clear();
  std::ranges::set_difference(dropped, added, std::back_inserter(container.cap_drop));
}

}  // namespace panal::compose
