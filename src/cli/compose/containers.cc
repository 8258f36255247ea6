#include "cli/compose/containers.h"

#include <cstdio>
#include <mutex>
#include <thread>

#include "base/text.h"
#include "cli/compose/log_printer.h"
#include "client/client.h"
#include "compose/plan/labels.h"

namespace panal::compose {

using cli::string_at;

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
  const auto result = api.call("DELETE", path);
  if (!result && result.error().code != Code::kNotFound) return fail(result.error());
  return {};
}

std::string label_filter(const std::vector<std::string>& labels) {
  JsonArray all;
  for (const std::string& label : labels) all.emplace_back(label);
  return "filters=" + url_encode(dump(JsonObject{{"label", std::move(all)}}));
}

Result<std::vector<ProjectContainer>> list_project_containers(const Api& api, const std::string& project) {
  TRY(const Json listed,
      get(api, "/containers/json?all=1&" + label_filter({label::kProject + "=" + project})));
  std::vector<ProjectContainer> out;
  if (!listed.is_array()) return out;
  for (const Json& summary : listed.get_array()) {
    ProjectContainer container = parse_project_container(summary);
    // A container without a config hash was not created by Compose, even if it inherited other labels from
    // its image.
    if (!container.hash.empty()) out.push_back(std::move(container));
  }
  std::ranges::sort(out, [](const ProjectContainer& a, const ProjectContainer& b) {
    return std::tie(a.service, a.number, a.name) < std::tie(b.service, b.number, b.name);
  });
  return out;
}

Result<std::vector<ProjectContainer>> list_service_containers(const Api& api, const std::string& project,
                                                              const std::string& service) {
  TRY(std::vector<ProjectContainer> out, list_project_containers(api, project));
  std::erase_if(out, [&](const ProjectContainer& container) {
    return container.service != service || container.is_one_off;
  });
  return out;
}

Result<ContainersByService> list_containers_by_service(const Api& api, const std::string& project) {
  TRY(std::vector<ProjectContainer> all, list_project_containers(api, project));
  ContainersByService out;
  for (ProjectContainer& container : all)
    if (!container.is_one_off) out[container.service].push_back(std::move(container));
  return out;
}

Result<ContainerStatus> inspect_status(const Api& api, const std::string& id) {
  TRY(const Json found, get(api, "/containers/" + id + "/json"));
  ContainerStatus out;
  out.status = string_at(found, {"State", "Status"});
  out.health = string_at(found, {"State", "Health", "Status"});
  if (out.health == "none") out.health.clear();
  out.exit_code = static_cast<int>(cli::int_at(found, {"State", "ExitCode"}));
  return out;
}

Result<> for_each_parallel(const std::vector<ProjectContainer>& containers,
                           const std::function<Result<>(const ProjectContainer&)>& action) {
  std::vector<Result<>> results(containers.size());
  const size_t batch_size =
      global_options().max_parallel ? global_options().max_parallel : std::max<size_t>(containers.size(), 1);
  for (size_t begin = 0; begin < containers.size(); begin += batch_size) {
    std::vector<std::thread> threads;
    for (size_t i = begin; i < std::min(containers.size(), begin + batch_size); ++i)
      threads.emplace_back([&, i] { results[i] = action(containers[i]); });
    for (std::thread& thread : threads) thread.join();
  }
  for (Result<>& result : results) TRYV(std::move(result));
  return {};
}

GlobalOptions& global_options() {
  static GlobalOptions out;
  return out;
}

void report_progress(const std::string& kind, const std::string& name, const std::string& status) {
  if (global_options().is_quiet) return;
  const OutputLock turn;
  if (global_options().json_progress) {
    JsonObject event{{"id", kind + " " + name}, {"status", status}};
    if (global_options().dry_run) event["dry-run"] = true;
    std::fprintf(stderr, "%s\n", dump(event).c_str());
    return;
  }
  std::fprintf(stderr, " %s%s %s  %s\n", global_options().dry_run ? "DRY-RUN MODE - " : "", kind.c_str(),
               name.c_str(), status.c_str());
}

}  // namespace panal::compose
