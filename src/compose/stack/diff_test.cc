#include "compose/stack/diff.h"

#include <doctest/doctest.h>

namespace panal::compose {
namespace {

std::string describe_diff(const char* before, const char* after) {
  std::string out;
  for (const FieldChange& entry : diff_service_specs(*parse_json(before), *parse_json(after)))
    out += entry.field + "(" + entry.before + ">" + entry.after + ") ";
  return out;
}

}  // namespace

TEST_CASE("spec diff: the image and replicas have values, and other fields only names") {
  CHECK(describe_diff(
            R"({"Labels": {"com.docker.stack.image": "a:1"}, "Mode": {"Replicated": {"Replicas": 1}}})",
            R"({"Labels": {"com.docker.stack.image": "a:2"}, "Mode": {"Replicated": {"Replicas": 3}},
                    "TaskTemplate": {"ContainerSpec": {"Env": ["PASSWORD=secret"], "Args": ["x"]}}})") ==
        "image(a:1>a:2) deploy.replicas(1>3) command(>) environment(>) ");
}

TEST_CASE("spec diff: empty values, ForceUpdate and resolved digests are not changes") {
  CHECK(describe_diff(R"({"Name": "shop_web", "TaskTemplate": {"ForceUpdate": 2, "ContainerSpec":
                    {"Image": "a:1@sha256:00", "Init": false}, "Placement": {"Platforms": [{"OS": "linux"}]}}})",
                      R"({"Name": "shop_web", "TaskTemplate": {"ContainerSpec": {"Image": "a:1", "Env": [],
                    "DNSConfig": {"Search": []}}}})") == "");
  CHECK(describe_diff(R"({"EndpointSpec": {"Mode": "vip"}, "TaskTemplate": {"ContainerSpec": {"Secrets":
                    [{"SecretID": "1", "File": {"Name": "s", "UID": "0"}}]}}})",
                      R"({"TaskTemplate": {"ContainerSpec": {"Secrets":
                    [{"File": {"UID": "0", "Name": "s"}, "SecretID": "1"}]}}})") == "");
}

TEST_CASE("spec diff: a member without an entry in the table gets its own name") {
  CHECK(describe_diff(
            "{}", R"({"UpdateConfig": {"Delay": 1}, "Labels": {"a.b": "c"}, "TaskTemplate": {"RestartPolicy":
                    {"Condition": "none"}, "ContainerSpec": {"StopGracePeriod": 1, "TTY": true, "NewOption": 1}}})") ==
        "deploy.labels(>) new_option(>) stop_grace_period(>) tty(>) deploy.restart_policy(>) "
        "deploy.update_config(>) ");
}

TEST_CASE("spec diff: a removed field is a change") {
  CHECK(describe_diff(R"({"EndpointSpec": {"Ports": [{"TargetPort": 80}]}})", "{}") == "ports(>) ");
}

}  // namespace panal::compose
