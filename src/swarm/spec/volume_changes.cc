#include "swarm/spec/volume_changes.h"

#include <algorithm>

#include "base/text.h"
#include "model/stack.h"

namespace panal {

bool is_volume_outdated(const Volume& volume, const Mount& mount) {
  if (mount.type != "volume" || volume.driver != "local") return false;
  if (!mount.driver_name.empty() && mount.driver_name != "local") return true;
  if (!mount.driver_options.empty()) return mount.driver_options != volume.options;
  const auto owner = volume.labels.find(kStackLabel), user = mount.volume_labels.find(kStackLabel);
  return !volume.options.empty() && owner != volume.labels.end() && user != mount.volume_labels.end() &&
         owner->second == user->second;
}

OutdatedTaskVolume make_outdated_volume(const Volume& volume) {
  return {volume.name, volume.options.contains("device")};
}

std::string advise_on_outdated_volume(const OutdatedTaskVolume& volume) {
  if (!volume.has_device)
    return "give the volume a new name and copy the data to it; keep the old volume until then, because it "
           "holds the data";
  return "give the volume a new name, or stop its services and remove their containers and the volume on "
         "that "
         "node; the files stay on the old device, and are not copied to the new one";
}

// CIFS also accepts a password as in username=NAME%PASSWORD.
static bool is_credential_option(std::string_view key) {
  static constexpr std::string_view kWords[] = {"auth", "cred", "key", "pass", "secret", "token", "user"};
  const std::string name = lower(key);
  return std::ranges::any_of(kWords, [&name](std::string_view word) { return name.contains(word); });
}

static std::string redact_mount_flags(const std::string& text) {
  std::vector<std::string> flags;
  bool is_continuation = false;  // Two commas stand for one in a password.
  for (const std::string& flag : split(text, ',')) {
    const bool is_skipped = is_continuation || flag.empty();
    is_continuation = flag.empty();
    if (is_skipped) continue;
    const size_t equals = flag.find('=');
    const bool is_hidden = equals != std::string::npos && is_credential_option(flag.substr(0, equals));
    flags.push_back(is_hidden ? flag.substr(0, equals) + "=***" : flag);
  }
  return join(flags, ",");
}

std::string format_volume_options(const std::map<std::string, std::string>& options) {
  std::vector<std::string> parts;
  for (const auto& [key, value] : options) {
    if (key == "o")
      parts.push_back("o=" + redact_mount_flags(value));
    else if (is_credential_option(key))
      parts.push_back(key + "=***");
    else if (const size_t at = value.rfind('@'); at != std::string::npos && value.find(':') < at)
      parts.push_back(key + "=***" + value.substr(at));  // a URL with a password
    else
      parts.push_back(key + "=" + value);
  }
  return parts.empty() ? "no options" : join(parts, " ");
}

}  // namespace panal
