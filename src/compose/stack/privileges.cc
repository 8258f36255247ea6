#include "compose/stack/privileges.h"

#include <set>

#include "compose/plan/requests.h"
#include "compose/spec/security_option.h"

namespace panal::compose {
namespace {

// Returns the names in upper case with "CAP_". ALL replaces every other name. RESET is a keyword of the
// Docker CLI, not a capability, and is dropped.
std::set<std::string> capability_set(const JsonArray& names) {
  std::set<std::string> out;
  for (const Json& entry : names) {
    const std::string name = upper(trim(str(entry)));
    if (name == "ALL") return {name};
    if (name != "RESET") out.insert(name.starts_with("CAP_") ? name : "CAP_" + name);
  }
  return out;
}

// Converts one entry of `security_opt` and adds it to the Privileges object `out`.
Result<> add_option(JsonObject& out, const Project& project, const std::string& text) {
  const SecurityOption option(text);
  if (option.name == "no-new-privileges" && (option.value.empty() || parse_bool(option.value))) {
    out["NoNewPrivileges"] = parse_bool(option.value).value_or(true);
  } else if (option.names_seccomp_file()) {
    TRY(const std::string profile, seccomp_profile(project, option.value));
    out["Seccomp"] = JsonObject{{"Mode", "custom"}, {"Profile", base64_encode(profile)}};
  } else if (option.name == "seccomp" && (option.value == "unconfined" || option.value == "builtin")) {
    out["Seccomp"] = JsonObject{{"Mode", option.value == "builtin" ? "default" : "unconfined"}};
  } else if (option.name == "apparmor" &&
             (option.value == "unconfined" || option.value == "docker-default")) {
    out["AppArmor"] = JsonObject{{"Mode", option.value == "unconfined" ? "disabled" : "default"}};
  } else if (option.name == "label" && option.value == "disable") {
    out["SELinuxContext"] = JsonObject{{"Disable", true}};
  } else {
    return fail(Code::kUnsupported, text +
                                        " is not supported; a service can set no-new-privileges, seccomp, "
                                        "apparmor=unconfined and label=disable");
  }
  return {};
}

}  // namespace

Result<JsonObject> stack_privileges(const Project& project, const YamlNode& service) {
  JsonObject out;
  const YamlNode* options = service.find("security_opt");
  if (!options) return out;
  for (const YamlNode& item : options->items) TRYV(add_option(out, project, item.text));
  return out;
}

Capabilities normalized_capabilities(const JsonArray& added, const JsonArray& dropped) {
  const std::set<std::string> to_add = capability_set(added);
  Capabilities out;
  for (const std::string& name : to_add) out.added.emplace_back(name);
  // A capability that is both added and dropped counts as added.
  for (const std::string& name : capability_set(dropped)) {
    if (!to_add.contains(name)) out.dropped.emplace_back(name);
  }
  return out;
}

}  // namespace panal::compose
