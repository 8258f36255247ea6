#include "cli/compose/dry_run.h"

#include <algorithm>

#include "base/text.h"
#include "client/client.h"
#include "client/sha256.h"

namespace panal::compose {
namespace {

constexpr std::string_view kCreate = "/containers/create";

// "?name=" of a request.
std::string name_in(const std::string& path) {
  const size_t at = path.find("?name=");
  if (at == std::string::npos) return "";
  const std::string rest = path.substr(at + 6);
  return url_decode(rest.substr(0, rest.find('&')), false);
}

std::string state_after(const std::string& verb) {
  if (verb == "stop" || verb == "kill") return "exited";
  return verb == "pause" ? "paused" : "running";
}

}  // namespace

Rehearsal::Rehearsal(const Api& engine)
    : engine_(engine),
      api_([this](const std::string& method, const std::string& path,
                  const std::string& body) { return answer(method, path, body); },
           [this](const std::string& method, const std::string& path, const std::string& body,
                  const Api::Sink& sink) { return engine_.stream(method, path, body, sink); }) {}

Result<std::string> Rehearsal::answer(const std::string& method, const std::string& path,
                                      const std::string& body) {
  const std::string place = path.substr(0, path.find('?'));
  if (method == "GET") return place == "/containers/json" ? containers(path) : engine_.call(method, path);
  const std::lock_guard lock(mutex_);
  if (place == kCreate) return create(path, body);
  const std::vector<std::string> parts = split(place, '/');
  if (parts.size() > 2 && parts[1] == "containers")
    change(parts[2], method == "DELETE" ? "" : parts.back(), path);
  return "{}";
}

std::string Rehearsal::create(const std::string& path, const std::string& body) {
  const std::string name = name_in(path), id = cli::sha256(name);
  const auto wish = parse_json(body);
  made_.push_back({{"Id", id},
                   {"Names", JsonArray{Json("/" + name)}},
                   {"Labels", wish ? cli::object_at(*wish, {"Labels"}) : JsonObject()},
                   {"State", "created"}});
  return dump(JsonObject{{"Id", id}});
}

void Rehearsal::change(const std::string& id, const std::string& verb, const std::string& path) {
  if (verb == "rename")
    names_[id] = name_in(path);
  else if (verb.empty())
    states_[id] = "";
  else if (verb != "archive" && verb != "exec")
    states_[id] = state_after(verb);
}

Result<std::string> Rehearsal::containers(const std::string& path) {
  TRY(const std::string text, engine_.call("GET", path));
  TRY(const Json there, parse_json(text));
  const std::lock_guard lock(mutex_);
  JsonArray all = there.is_array() ? there.get_array() : JsonArray();
  for (const JsonObject& made : made_) all.emplace_back(made);
  JsonArray out;
  for (Json& container : all) {
    const std::string id = cli::text_at(container, {"Id"});
    if (const auto state = states_.find(id); state != states_.end()) {
      if (state->second.empty()) continue;
      container.as_object()["State"] = state->second;
    }
    if (const auto name = names_.find(id); name != names_.end())
      container.as_object()["Names"] = JsonArray{Json("/" + name->second)};
    out.push_back(std::move(container));
  }
  return dump(out);
}

}  // namespace panal::compose
