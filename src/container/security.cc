#include "container/security.h"

#include <optional>

#include "base/text.h"
#include "container/seccomp.h"

namespace panal {

static std::pair<std::string, std::optional<std::string>> key_and_value(const std::string& option) {
  const size_t separator = option.find_first_of("=:");  // ":" is Docker's legacy separator
  if (separator == std::string::npos) return {option, std::nullopt};
  return {option.substr(0, separator), option.substr(separator + 1)};
}

// Returns the value of the last option called `name`, or nullopt if there is none. An option without a valid
// value counts as true.
static std::optional<bool> last_bool_option(const std::vector<std::string>& options, std::string_view name) {
  std::optional<bool> out;
  for (const auto& option : options)
    if (const auto [key, value] = key_and_value(option); key == name)
      out = !value || parse_bool(lower(*value)).value_or(true);
  return out;
}

bool no_new_privileges(const std::vector<std::string>& options) {
  return last_bool_option(options, "no-new-privileges").value_or(false);
}

std::optional<bool> writable_cgroups(const std::vector<std::string>& options) {
  return last_bool_option(options, "writable-cgroups");
}

// SELinux labels are accepted and have no effect, as with a dockerd that runs without selinux-enabled.
Result<SecurityOptions> parse_security_options(const std::vector<std::string>& options) {
  SecurityOptions out;
  for (const auto& option : options) {
    const auto [key, value] = key_and_value(option);
    // The digits in the error messages are Docker's: 1 means that a value is missing, and 2 that the key or
    // the value is invalid.
    const std::string quoted = ": \"" + option.substr(0, 256) + "\"";
    if (key == "no-new-privileges" || key == "writable-cgroups") {
      if (value && !parse_bool(lower(*value)))
        return fail(Code::kInvalid, "invalid --security-opt 2" + quoted);
    } else if (key == "seccomp" && value) {
      // Any other value is a profile in JSON, which is translated here only to validate it.
      if (*value != "unconfined" && *value != "builtin") TRYV(seccomp_config(*value, {}, {}));
      out.seccomp = *value;
    } else if (key == "apparmor" && value) {
      out.apparmor = *value;
    } else if (key != "label" && option != "disable") {
      // The option is invalid. A bare "disable" is exempt, as Docker's legacy form of "label=disable".
      return fail(Code::kInvalid, std::string("invalid --security-opt ") + (value ? "2" : "1") + quoted);
    } else if (key == "label" && !value) {
      return fail(Code::kInvalid, "invalid --security-opt 1" + quoted);
    }
  }
  out.no_new_privileges = no_new_privileges(options);
  return out;
}

}  // namespace panal
