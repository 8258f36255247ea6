#include "cli/compose/containers.h"

#include <cstdio>
#include <mutex>
#include <thread>

#include "base/text.h"
#include "cli/compose/log_printer.h"
#include "client/client.h"
#include "compose/plan/labels.h"

namespace panal::compose {

using cli::text_at;

Result<Json> get(const Api& api, const std::string& path) {
  TRY(const std::string text, api.call("GET", path));
  return parse_json(text);
}

Result<Json> post(const Api& api, const std::string& path, const Json& body) {
  TRY(const std::string text, api.call("POST", path, body.is_null() ? "" : dump(body)));
  if (trim(text).empty()) return Json(nullptr);
  return parse_json(text);
}

Result<> remove(const Api& api, const std::string& path) {
  const auto done = api.call("DELETE", path);
  if (!done && done.error().code != Code::kNotFound) return fail(done.error());
  return {};
}

std::string with_labels(const std::vector<std::string>& labels) {
  JsonArray all;
  for (const std::string& label : labels) all.emplace_back(label);
  return "filters=" + url_encode(dump(JsonObject{{"label", std::move(all)}}));
}

Result<std::vector<Container>> containers_of(const Api& api, const std::string& project) {
  TRY(const Json listed,
      get(api, "/containers/json?all=1&" + with_labels({label::kProject + "=" + project})));
  std::vector<Container> out;
  if (!listed.is_array()) return out;
  for (const Json& each : listed.get_array()) {
    Container container = container_of(each);
    // Without a hash it was not made by Compose, whatever else it says.
    if (!container.hash.empty()) out.push_back(std::move(container));
  }
  std::ranges::sort(out, [](const Container& a, const Container& b) {
    return std::tie(a.service, a.number, a.name) < std::tie(b.service, b.number, b.name);
  });
  return out;
}

Result<std::vector<Container>> containers_of_service(const Api& api, const std::string& project,
                                                     const std::string& service) {
  TRY(std::vector<Container> out, containers_of(api, project));
  std::erase_if(
      out, [&](const Container& container) { return container.service != service || container.is_one_off; });
  return out;
}

Result<ContainersByService> containers_by_service(const Api& api, const std::string& project) {
  TRY(std::vector<Container> all, containers_of(api, project));
  ContainersByService out;
  for (Container& container : all)
    if (!container.is_one_off) out[container.service].push_back(std::move(container));
  return out;
}

Result<State> state_of(const Api& api, const std::string& id) {
  TRY(const Json found, get(api, "/containers/" + id + "/json"));
  State out;
  out.status = text_at(found, {"State", "Status"});
  out.health = text_at(found, {"State", "Health", "Status"});
  if (out.health == "none") out.health.clear();
  out.exit_code = static_cast<int>(cli::number_at(found, {"State", "ExitCode"}));
  return out;
}

Result<> all_at_once(const std::vector<Container>& containers,
                     const std::function<Result<>(const Container&)>& one) {
  std::vector<Result<>> results(containers.size());
  const size_t most =
      manners().most_at_once ? manners().most_at_once : std::max<size_t>(containers.size(), 1);
  for (size_t begin = 0; begin < containers.size(); begin += most) {
    std::vector<std::thread> threads;
    for (size_t i = begin; i < std::min(containers.size(), begin + most); ++i)
      threads.emplace_back([&, i] { results[i] = one(containers[i]); });
    for (std::thread& thread : threads) thread.join();
  }
  for (Result<>& result : results) TRYV(std::move(result));
  return {};
}

Manners& manners() {
  static Manners out;
  return out;
}

void tell(const std::string& what, const std::string& name, const std::string& done) {
  if (manners().is_quiet) return;
  const Printing turn;
  if (manners().tells_json) {
    JsonObject event{{"id", what + " " + name}, {"status", done}};
    if (manners().rehearses) event["dry-run"] = true;
    std::fprintf(stderr, "%s\n", dump(event).c_str());
    return;
  }
  std::fprintf(stderr, " %s%s %s  %s\n", manners().rehearses ? "DRY-RUN MODE - " : "", what.c_str(),
               name.c_str(), done.c_str());
}

}  // namespace panal::compose
