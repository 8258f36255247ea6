#include "model/service_request.h"

#include <doctest/doctest.h>

namespace panal {

static JsonObject request_json(std::string_view text) { return parse_json(text).value().as_object(); }

// It has members that the model lacks, rejects or declares with another type, and none of Panal's defaults.
static constexpr std::string_view kForeignSpec =
    R"({"Name": "web", "Future": 1, "TaskTemplate": {"ContainerSpec": {
  "Image": "a", "User": "root", "OomScoreAdj": "auto", "DNSConfig": {"Search": ["lan"], "Future": 2},
  "Privileges": {"CredentialSpec": {"File": "f"}}, "Configs": [{"ConfigID": "c", "Runtime": {}}],
  "Mounts": [{"Type": "bind", "Target": "/a"}, {"Type": "cluster", "Target": "/b", "ClusterOptions": {}}]}}})";

TEST_CASE("service request: an unchanged spec is sent back as it is") {
  CHECK(dump(ServiceRequest(request_json(kForeignSpec)).body()) == dump(request_json(kForeignSpec)));
  CHECK(ServiceRequest().body().empty());
}

TEST_CASE("service request: an edit keeps unknown members and adds no defaults") {
  ServiceRequest request(request_json(kForeignSpec));
  ContainerSpec& container = request.spec.task.container;
  container.user.clear();
  container.stop_grace_period = 0;
  container.dns_search.clear();
  container.privileges.no_new_privileges = true;
  container.mounts.erase(container.mounts.begin());
  request.spec.task.restart.max_attempts = 3;
  CHECK(request.body() == request_json(R"({"Name": "web", "Future": 1, "TaskTemplate": {
    "RestartPolicy": {"MaxAttempts": 3}, "ContainerSpec": {
    "Image": "a", "StopGracePeriod": 0, "OomScoreAdj": "auto", "DNSConfig": {"Future": 2},
    "Privileges": {"CredentialSpec": {"File": "f"}, "NoNewPrivileges": true},
    "Configs": [{"ConfigID": "c", "Runtime": {}}],
    "Mounts": [{"Type": "cluster", "Target": "/b", "ClusterOptions": {}}]}}})"));
}

TEST_CASE("service request: defaults, empty sections and raw values are sent on request") {
  ServiceRequest request;
  request.spec.update.emplace();
  request.spec.task.container.mounts.emplace_back().type = "volume";
  request.spell_out("Mode.Replicated.Replicas");
  request.spell_out("EndpointSpec");
  request.spell_out("TaskTemplate.ContainerSpec.Mounts.0.VolumeOptions");
  request.set_raw("UpdateConfig.Monitor", nullptr);
  request.set_raw("TaskTemplate.Future.Size", 4);
  CHECK(request.body() == request_json(R"({"Mode": {"Replicated": {"Replicas": 1}}, "EndpointSpec": {},
    "UpdateConfig": {"Parallelism": 1, "FailureAction": "pause", "MaxFailureRatio": 0, "Order": "stop-first"},
    "TaskTemplate": {"Future": {"Size": 4},
    "ContainerSpec": {"Mounts": [{"Type": "volume", "Target": "", "VolumeOptions": {}}]}}})"));
}

TEST_CASE("service request: decoding leaves only the members that the model cannot hold") {
  Json json = request_json(kForeignSpec);
  CHECK(take_service_spec(json).task.container.mounts.size() == 2);
  CHECK(json == request_json(R"({"Future": 1, "TaskTemplate": {"ContainerSpec": {"OomScoreAdj": "auto",
    "DNSConfig": {"Future": 2}, "Privileges": {"CredentialSpec": {"File": "f"}}}}})"));
}

}  // namespace panal
