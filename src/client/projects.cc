#include "client/projects.h"

#include "model/home_json.h"

namespace panal::client {

static ProjectInfo decode_project(const Json& json) {
  ProjectInfo info{.name = string_at(json, {"Name"}),
                   .service_count = static_cast<uint64_t>(int_at(json, {"Services"})),
                   .home = std::nullopt,
                   .is_swarm_project = bool_at(json, {"Swarm"}),
                   .last_deployment = string_at(json, {"LastDeployment"}),
                   .is_settled = bool_at(json, {"Settled"})};
  if (const Json* home = find_at(json, {"Home"}))
    info.home = {string_at(*home, {"NodeID"}), string_at(*home, {"Hostname"}),
                 strings_at(*home, {"Services"})};
  return info;
}

Result<std::vector<ProjectInfo>> list_projects(const Client& client) {
  const Result<Json> json = client.get("/panal/projects");
  if (!json && !is_refusal(json.error())) return fail(json.error());
  std::vector<ProjectInfo> projects;
  if (json)
    for (const Json& entry : array_at(*json, {})) projects.push_back(decode_project(entry));
  return projects;
}

Result<HomeRelease> read_local_release(const Client& client, const std::string& name) {
  // The audit log would record the denial of a request that the user has not made.
  Result<Json> json = client.get("/panal/whoami");
  if (json && string_at(*json, {"Role"}) != "admin") return HomeRelease();
  if (json) json = client.post("/panal/projects/release?name=" + url_encode(name));
  if (json) return from_json<HomeRelease>(object_at(*json, {"Release"}));
  if (is_refusal(json.error()) || json.error().code == Code::kForbidden) return HomeRelease();
  return fail(json.error());
}

ProjectApi::ProjectApi(const Client& client, const std::string& name)
    : client_(client), path_("/panal/stacks/" + url_encode(name)) {}

Result<ProjectInfo> ProjectApi::inspect() const {
  TRY(const Json json, client_.get(path_ + "/project"));
  return decode_project(json);
}

Result<HomeReleaseInfo> ProjectApi::read_release(const std::string& revision) const {
  TRY(const Json json, client_.post(path_ + "/home/release?revision=" + url_encode(revision)));
  TRY(HomeRelease release, from_json<HomeRelease>(object_at(json, {"Release"})));
  return HomeReleaseInfo{std::move(release), strings_at(json, {"Containers"}), strings_at(json, {"Origins"})};
}

Result<std::vector<std::string>> ProjectApi::remove_home() const {
  TRY(const std::string text, client_.call("DELETE", path_ + "/home"));
  TRY(const Json json, parse_json(text));
  return strings_at(json, {"Warnings"});
}

}  // namespace panal::client
