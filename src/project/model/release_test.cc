#include "project/model/release.h"

#include <doctest/doctest.h>

#include "compose/plan/labels.h"
#include "project/model/requests.h"

namespace panal::project {

static Release make_release_in_repository() {
  Release release{.inputs = {.working_dir = "/opt/repo/app",
                             .files = {"/opt/repo/app/compose.yaml"},
                             .environment = {{"PWD", "/opt/repo/app"}, {"DATA", "/opt/repo/app/data"}},
                             .contents = {{"/opt/repo/app/compose.yaml", ""}}},
                  .directory = "/opt/repo/app",
                  .root = "/opt/repo",
                  .files = {{"/opt/repo/common/a.conf", {}}}};
  release.services.push_back({.request = R"({
      "Env": ["DATA=/opt/repo/app/data"],
      "Labels": {"com.docker.compose.project.working_dir": "/opt/repo/app", "note": "/opt/repo/app"},
      "HostConfig": {
        "Binds": ["/opt/repo/app/data:/opt/repo/app/data:rw", "/opt/repo/app/fixed:/fixed", "/opt/repo2:/other"],
        "Mounts": [{"Type": "bind", "Source": "/opt/repo/common", "Target": "/common"}]}})"});
  return release;
}

TEST_CASE("project release: a relocation moves paths on the host, and no value that looks like one") {
  const Release moved = relocate(make_release_in_repository(), "/srv/new/app", {"/opt/repo/app/fixed"});
  CHECK(moved.root == "/srv/new");
  CHECK(moved.files.contains("/srv/new/common/a.conf"));
  CHECK(moved.inputs.contents.contains("/srv/new/app/compose.yaml"));
  CHECK(moved.inputs.files == std::vector<std::string>{"/srv/new/app/compose.yaml"});
  CHECK(moved.inputs.environment == Variables{{"PWD", "/srv/new/app"}, {"DATA", "/opt/repo/app/data"}});

  const Json request = parse_request(moved.services.front().request);
  CHECK(list_mounts(request) == Mounts{{"/opt/repo/app/data", {"/srv/new/app/data", true}},
                                       {"/fixed", {"/opt/repo/app/fixed", true}},
                                       {"/other", {"/opt/repo2", true}},
                                       {"/common", {"/srv/new/common", true}}});
  CHECK(strings_at(request, {"Env"}) == std::vector<std::string>{"DATA=/opt/repo/app/data"});
  CHECK(string_at(request, {"Labels", compose::label::kWorkingDir}) == "/srv/new/app");
  CHECK(string_at(request, {"Labels", "note"}) == "/opt/repo/app");
}

TEST_CASE("project release: a directory that leaves its repository takes only its own files along") {
  const Release moved = relocate(make_release_in_repository(), "/srv/shop", {});
  CHECK(moved.root == "/srv/shop");
  CHECK(moved.files.contains("/opt/repo/common/a.conf"));
  const Mounts mounts = list_mounts(parse_request(moved.services.front().request));
  CHECK(mounts.at("/fixed").source == "/srv/shop/fixed");
  CHECK(mounts.at("/common").source == "/opt/repo/common");
}

}  // namespace panal::project
