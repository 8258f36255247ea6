// Networks, secrets and configs are named by people and known to the swarm by their ids.
#include <algorithm>

#include "cli/options/key_values.h"
#include "cli/options/mount.h"
#include "cli/options/network.h"
#include "cli/service/spec.h"

namespace panal::cli {

namespace {

struct Noun {
  const char *flag, *path, *list, *id, *name, *word;
};
constexpr Noun kSecrets = {"secret", "/secrets", "Secrets", "SecretID", "SecretName", "secret"};
constexpr Noun kConfigs = {"config", "/configs", "Configs", "ConfigID", "ConfigName", "config"};

/// "NAME" or "source=NAME,target=FILE,uid=0,gid=0,mode=0444", without the id.
Result<Json> parse_file(const std::string& text, const Noun& noun) {
  std::string source = text, target = text;
  JsonObject file{{"UID", "0"}, {"GID", "0"}, {"Mode", 0444}};
  if (text.contains('=') || text.contains(',')) {
    source = target = "";
    TRY(const auto fields, comma_fields(text));
    for (const auto& field : fields) {
      const size_t equals = field.find('=');
      if (equals == field.npos)
        return fail(Code::kInvalid, "invalid field '" + field + "' must be a key=value pair");
      const std::string key = lower(field.substr(0, equals)), value = field.substr(equals + 1);
      if (key == "source" || key == "src") {
        source = value;
      } else if (key == "target") {
        target = value;
      } else if (key == "uid" || key == "gid") {
        file[upper(key)] = value;
      } else if (key == "mode") {
        char* end = nullptr;
        const unsigned long mode = std::strtoul(value.c_str(), &end, 0);
        if (value.empty() || *end != '\0') return fail(Code::kInvalid, "invalid mode specified: " + value);
        file["Mode"] = static_cast<int64_t>(mode);
      } else {
        return fail(Code::kInvalid, "invalid field in " + std::string(noun.word) + " request: " + key);
      }
    }
  }
  if (source.empty()) return fail(Code::kInvalid, "source is required");
  file["Name"] = target.empty() ? source : target;
  return Json(JsonObject{{noun.name, source}, {"File", file}});
}

Result<std::string> find_id(Session& s, const Noun& noun, const std::string& name) {
  TRY(const Json found, s.engine.get(std::string(noun.path) + "?filters=" + filter_query("name", name)));
  for (const auto& object : array_at(found, {}))
    if (text_at(object, {"Spec", "Name"}) == name) return text_at(object, {"ID"});
  return fail(Code::kNotFound, std::string(noun.word) + " not found: " + name);
}

Result<> change_files(Session& s, const Noun& noun, JsonObject& container) {
  const std::string flag = noun.flag;
  const auto& more = s.args.has(flag + "-add") ? s.args.all(flag + "-add") : s.args.all(flag);
  const auto& less = s.args.all(flag + "-rm");
  if (more.empty() && less.empty()) return {};
  JsonArray& list = inner_array(container, noun.list);
  for (const auto& name : less)
    list.erase(std::remove_if(list.begin(), list.end(),
                              [&](const Json& item) { return text_at(item, {noun.name}) == name; }),
               list.end());
  for (const auto& text : more) {
    TRY(Json item, parse_file(text, noun));
    TRY(item.get_object()[noun.id], find_id(s, noun, text_at(item, {noun.name})));
    list.push_back(std::move(item));
  }
  return {};
}

Result<> change_networks(Session& s, JsonObject& task) {
  const auto& more = s.args.has("network-add") ? s.args.all("network-add") : s.args.all("network");
  const auto& less = s.args.all("network-rm");
  if (more.empty() && less.empty()) return {};
  const auto id_of = [&](const std::string& name) -> Result<std::string> {
    TRY(const Json network, s.engine.get("/networks/" + url_encode(name) + "?scope=swarm"));
    return text_at(network, {"Id"});
  };
  JsonArray& list = inner_array(task, "Networks");
  const auto remove = [&](const std::string& id) {
    list.erase(std::remove_if(list.begin(), list.end(),
                              [&](const Json& item) { return text_at(item, {"Target"}) == id; }),
               list.end());
  };
  for (const auto& name : less) {
    TRY(const std::string id, id_of(name));
    remove(id);
  }
  for (const auto& text : more) {
    TRY(const NetworkWish wish, parse_network(text));
    TRY(const std::string id, id_of(wish.name));
    remove(id);
    JsonObject item{{"Target", id}};
    if (!wish.aliases.empty()) item["Aliases"] = texts(wish.aliases);
    if (!wish.options.empty()) item["DriverOpts"] = wish.options;
    list.push_back(std::move(item));
  }
  return {};
}

}  // namespace

Result<> change_references(Session& s, JsonObject& spec) {
  JsonObject& task = inner_object(spec, "TaskTemplate");
  JsonObject& container = inner_object(task, "ContainerSpec");
  TRYV(change_networks(s, task));
  TRYV(change_files(s, kSecrets, container));
  return change_files(s, kConfigs, container);
}

}  // namespace panal::cli
