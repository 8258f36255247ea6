#include "daemon/security_profiles.h"

#include "base/fd.h"
#include "base/text.h"
#include "container/apparmor.h"
#include "sys/process/spawn.h"

namespace panal {

Result<SeccompProfiles> read_seccomp_default(const std::string& setting, const std::string& architecture,
                                             const std::string& kernel_version) {
  const auto numbers = split(kernel_version, '.');
  SeccompHost machine;
  machine.architecture = architecture;
  machine.kernel_major = static_cast<int>(parse_int(numbers[0]).value_or(0));
  if (numbers.size() > 1) machine.kernel_minor = static_cast<int>(parse_int(numbers[1]).value_or(0));
  if (setting == "builtin" || setting == "unconfined")
    return SeccompProfiles(setting, std::string(), std::move(machine));
  TRY(std::string text, read_file(setting, 4 << 20));
  SeccompProfiles out(setting, std::move(text), std::move(machine));
  if (auto valid = out.check(); !valid) return fail(wrap("seccomp profile " + setting, valid.error()));
  return out;
}

static constexpr const char* kProfiles = "/sys/kernel/security/apparmor/profiles";
static constexpr const char* kParser = "/sbin/apparmor_parser";

bool apparmor_enabled() {
  return trim(read_file("/sys/module/apparmor/parameters/enabled", 16).value_or("")) == "Y" &&
         exists(kProfiles);
}

bool apparmor_parser_exists() { return exists(kParser); }

Task<Result<>> ensure_apparmor_profile(AsioLoop& loop, std::string profile) {
  if (profile == "unconfined") co_return Result<>{};
  const auto loaded = read_file(kProfiles);
  // Each line of the list is "NAME (MODE)".
  if (loaded && ("\n" + *loaded).find("\n" + profile + " (") != std::string::npos) co_return Result<>{};
  if (profile != kDefaultAppArmorProfile || !apparmor_parser_exists())
    co_return fail(Code::kInvalid, "AppArmor profile " + profile +
                                       " is not loaded: load it with apparmor_parser, or choose one from "
                                       "/sys/kernel/security/apparmor/profiles");
  const std::string label = read_file("/proc/self/attr/current", 4096).value_or("unconfined");
  // The label has the form "panald (enforce)".
  const std::string daemon_profile(trim(label.substr(0, label.find(" ("))));
  // Without an ABI, a mainline kernel enforces network rules only if the distribution pins one. Docker's
  // profile names the same.
  const std::string abi = exists("/etc/apparmor.d/abi/3.0") ? "abi <abi/3.0>,\n" : "";
  // -K skips the profile cache, and -r loads or replaces the profile, which the parser reads from stdin.
  auto result = co_await run_program(loop, {kParser, "-Kr"}, abi + default_apparmor_profile(daemon_profile));
  if (result && result->status != 0) result = fail(Code::kInternal, std::string(trim(result->err)));
  if (!result)
    co_return fail(Code::kInternal, "AppArmor enabled on system but the " + profile +
                                        " profile could not be loaded: " + result.error().message);
  co_return Result<>{};
}

}  // namespace panal
