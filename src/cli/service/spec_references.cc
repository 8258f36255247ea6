// Applies the flags that attach networks, secrets and configs to a service. Users give names, which the
// client resolves to the IDs that the spec needs.
#include <algorithm>

#include "cli/options/key_values.h"
#include "cli/options/network.h"
#include "cli/service/spec_from_flags.h"
#include "client/networks.h"
#include "client/swarm.h"

namespace panal::cli {

namespace {

// What differs between references to secrets and to configs.
struct ReferenceKind {
  const char* noun;  // also the name of the flag
  const char* list_key;
  const char* id_key;
  const char* name_key;
  client::SecretApi (client::Client::*api)() const;
};
constexpr ReferenceKind kSecrets = {"secret", "Secrets", "SecretID", "SecretName", &client::Client::secrets};
constexpr ReferenceKind kConfigs = {"config", "Configs", "ConfigID", "ConfigName", &client::Client::configs};

// Parses "NAME" or "source=NAME,target=FILE,uid=0,gid=0,mode=0444". The caller adds the ID.
Result<Json> parse_file_reference(const std::string& text, const ReferenceKind& kind) {
  std::string source = text, target = text;
  JsonObject file{{"UID", "0"}, {"GID", "0"}, {"Mode", 0444}};
  if (text.contains('=') || text.contains(',')) {
    source = target = "";
    TRY(const auto fields, split_csv_fields(text));
    for (const auto& field : fields) {
      TRY(const auto pair, split_key_value_field(field));
      const auto& [key, value] = pair;
      if (key == "source" || key == "src") {
        source = value;
      } else if (key == "target") {
        target = value;
      } else if (key == "uid" || key == "gid") {
        file[upper(key)] = value;
      } else if (key == "mode") {
        char* end = nullptr;
        // Base 0 reads a leading zero as octal, as in "0444".
        const unsigned long mode = std::strtoul(value.c_str(), &end, 0);
        if (value.empty() || *end != '\0') return fail(Code::kInvalid, "invalid mode specified: " + value);
        file["Mode"] = static_cast<int64_t>(mode);
      } else {
        return fail(Code::kInvalid, "invalid field in " + std::string(kind.noun) + " request: " + key);
      }
    }
  }
  if (source.empty()) return fail(Code::kInvalid, "source is required");
  file["Name"] = target.empty() ? source : target;
  return Json(JsonObject{{kind.name_key, source}, {"File", file}});
}

Result<std::string> find_id(Session& session, const ReferenceKind& kind, const std::string& name) {
  // The name filter also matches longer names.
  TRY(const auto objects, (session.client.*kind.api)().list({{"name", name}}));
  for (const client::SecretInfo& object : objects)
    if (object.name == name) return object.id;
  return fail(Code::kNotFound, std::string(kind.noun) + " not found: " + name);
}

// Applies --secret, --secret-add and --secret-rm, or the same flags for configs, as `kind` selects.
Result<> update_file_references(Session& session, const ReferenceKind& kind, JsonObject& container) {
  const std::string flag = kind.noun;
  const auto& to_add =
      session.args.has(flag + "-add") ? session.args.get_list(flag + "-add") : session.args.get_list(flag);
  const auto& to_remove = session.args.get_list(flag + "-rm");
  if (to_add.empty() && to_remove.empty()) return {};
  JsonArray& list = ensure_array(container, kind.list_key);
  for (const auto& name : to_remove)
    list.erase(std::remove_if(list.begin(), list.end(),
                              [&](const Json& item) { return string_at(item, {kind.name_key}) == name; }),
               list.end());
  for (const auto& text : to_add) {
    TRY(Json item, parse_file_reference(text, kind));
    TRY(item.get_object()[kind.id_key], find_id(session, kind, string_at(item, {kind.name_key})));
    list.push_back(std::move(item));
  }
  return {};
}

// Applies --network of `service create`, or --network-add and --network-rm of `service update`.
Result<> update_networks(Session& session, JsonObject& task) {
  const auto& to_add = session.args.has("network-add") ? session.args.get_list("network-add")
                                                       : session.args.get_list("network");
  const auto& to_remove = session.args.get_list("network-rm");
  if (to_add.empty() && to_remove.empty()) return {};
  const auto resolve_network_id = [&](const std::string& name) -> Result<std::string> {
    TRY(const auto network, session.client.networks().inspect(name, {.swarm_scope_only = true}));
    return network.id;
  };
  JsonArray& list = ensure_array(task, "Networks");
  const auto remove = [&](const std::string& id) {
    list.erase(std::remove_if(list.begin(), list.end(),
                              [&](const Json& item) { return string_at(item, {"Target"}) == id; }),
               list.end());
  };
  for (const auto& name : to_remove) {
    TRY(const std::string id, resolve_network_id(name));
    remove(id);
  }
  for (const auto& text : to_add) {
    TRY(const NetworkAttachmentOptions attachment, parse_network(text));
    TRY(const std::string id, resolve_network_id(attachment.name));
    // Adding a network that is already attached replaces its aliases and driver options.
    remove(id);
    JsonObject item{{"Target", id}};
    if (!attachment.aliases.empty()) item["Aliases"] = to_json_array(attachment.aliases);
    if (!attachment.driver_options.empty()) item["DriverOpts"] = attachment.driver_options;
    list.push_back(std::move(item));
  }
  return {};
}

}  // namespace

Result<> apply_reference_flags(Session& session, JsonObject& spec) {
  JsonObject& task = ensure_object(spec, "TaskTemplate");
  JsonObject& container = ensure_object(task, "ContainerSpec");
  TRYV(update_networks(session, task));
  TRYV(update_file_references(session, kSecrets, container));
  return update_file_references(session, kConfigs, container);
}

}  // namespace panal::cli
