#include "access/redaction.h"

#include <algorithm>

#include "base/text.h"

namespace panal::access {

static constexpr std::string_view kCommandKeys[] = {"Args",       "Cmd",     "Command", "CreatedBy",
                                                    "Entrypoint", "OnBuild", "Test"};
// These maps have keys that users choose. "Attributes" are those of an event, and the last two are the web
// UI's.
static constexpr std::string_view kLabelKeys[] = {"Labels", "Attributes", "labels", "asks"};

// Hides the hashes of htpasswd and its relatives, such as "$2y$05$..." and "{SHA}...", wherever they are.
static std::string hide_hashes(const std::string& text) {
  static constexpr std::string_view kPrefixes[] = {"$1$",  "$2$",   "$2a$",  "$2b$",   "$2x$",
                                                   "$2y$", "$5$",   "$6$",   "$apr1$", "$argon2",
                                                   "$y$",  "{SHA}", "{SSHA}"};
  if (text.find_first_of("${") == std::string::npos) return text;
  std::string out;
  for (size_t i = 0; i < text.size();) {
    const auto starts_here = [&](std::string_view prefix) {
      return text.compare(i, prefix.size(), prefix) == 0;
    };
    if (std::ranges::none_of(kPrefixes, starts_here)) {
      out += text[i++];
      continue;
    }
    out += kHidden;
    i = std::min(text.find_first_of(", \t\n\"", i), text.size());
  }
  return out;
}

// Traefik's lists of users stay valid in form, and then let no one in.
static std::string redact_label(std::string_view key, const std::string& value) {
  const std::string name = lower(key);
  if (name.ends_with("snapshot.pre") || name.ends_with("snapshot.post")) return kHidden;
  if (!name.contains("auth.users") || name.ends_with("usersfile")) return hide_hashes(value);
  std::vector<std::string> users = split(value, ',');
  for (std::string& user : users) user = user.substr(0, user.find(':')) + ":" + kHidden;
  return join(users, ",");
}

static void hide_values(Json& map) {
  if (!map.is_object()) return;
  for (auto& member : map.get_object()) member.value() = kHidden;
}

static void redact_environment(Json& list) {
  if (!list.is_array()) return;
  for (Json& variable : list.get_array())
    if (const std::string text = str(variable); text.contains('='))
      variable = text.substr(0, text.find('=') + 1) + kHidden;
}

static void redact_member(std::string_view parent, JsonObject& object, std::string_view key, Json& value);

static void redact_value(std::string_view key, Json& value) {
  if (value.is_string()) value = hide_hashes(str(value));
  if (value.is_array())
    for (Json& item : value.get_array()) redact_value(key, item);
  if (!value.is_object()) return;
  for (auto& member : value.get_object())
    redact_member(key, value.get_object(), member.key(), member.value());
}

static void redact_member(std::string_view parent, JsonObject& object, std::string_view key, Json& value) {
  const bool is_network =
      object.contains("IPAM") || parent == "DriverConfiguration" || parent == "DriverState";
  if (std::ranges::count(kLabelKeys, key) > 0 && value.is_object()) {
    for (auto& label : value.get_object()) label.value() = redact_label(label.key(), str(label.value()));
  } else if (key == "Env") {
    redact_environment(value);
  } else if (std::ranges::count(kCommandKeys, key) > 0 || (key == "Path" && object.contains("Args")) ||
             (key == "Log" && parent == "Health")) {
    if (value.is_array()) value = JsonArray{};
    if (value.is_string()) value = kHidden;
  } else if (key == "Data" && value.is_string()) {
    value = "";
  } else if (key == "JoinTokens" || key == "Annotations" || (key == "Options" && !is_network) ||
             (key == "Config" && parent == "LogConfig")) {
    hide_values(value);
  } else {
    redact_value(key, value);
  }
}

void redact(Json& response) { redact_value("", response); }

}  // namespace panal::access
