#include "migration/start_faults.h"

#include <unistd.h>

#include "base/fd.h"

namespace panal::migration {

// This process stands in for the container, so a destination is a path on the host.
static JsonObject running_container(const std::string& name, JsonObject host_config = {},
                                    JsonArray mounts = {}) {
  return {{"Id", "id-of-" + name},
          {"Name", "/" + name},
          {"State", JsonObject{{"Running", true}, {"Pid", ::getpid()}}},
          {"HostConfig", std::move(host_config)},
          {"Mounts", std::move(mounts)}};
}

static bool has_only_fault(const Inventory& inventory, StartFault::Cause cause, const std::string& subject) {
  const std::vector<StartFault> faults = find_start_faults(inventory);
  return faults.size() == 1 && faults[0].name == "app" && faults[0].cause == cause &&
         faults[0].subject == subject;
}

TEST_CASE("migration start faults: a source must be what the container has mounted") {
  using enum StartFault::Cause;
  std::string root = "/tmp/panal-start.XXXXXX";
  REQUIRE(::mkdtemp(root.data()) != nullptr);
  const std::string source = root + "/source", mounted = root + "/mounted";
  REQUIRE(make_dirs(mounted));
  Inventory bind, volume;
  const auto mount = [&](const char* type, const char* key, const std::string& value) {
    return JsonArray{Json(JsonObject{{"Type", type}, {key, value}, {"Destination", mounted}})};
  };
  bind.containers.push_back(running_container("app", {}, mount("bind", "Source", source)));
  volume.containers.push_back(running_container("app", {}, mount("volume", "Name", "data")));
  volume.volumes.push_back(JsonObject{
      {"Name", "data"}, {"Driver", "local"}, {"Options", JsonObject{{"o", "ro,bind"}, {"device", source}}}});

  for (const Inventory& inventory : {bind, volume}) {
    CHECK(has_only_fault(inventory, kMissingPath, source));
    REQUIRE(make_dirs(source));
    CHECK(has_only_fault(inventory, kOtherPath, source));
    REQUIRE(remove_tree(source));
    REQUIRE(::symlink("mounted", source.c_str()) == 0);
    CHECK(find_start_faults(inventory).empty());
    REQUIRE(::unlink(source.c_str()) == 0);
  }
  bind.containers[0].at("State").at("Running") = false;
  CHECK(find_start_faults(bind).empty());
  CHECK(remove_tree(root));
}

TEST_CASE("migration start faults: a device must exist") {
  const auto with_device = [](const char* path) {
    Inventory inventory;
    inventory.containers.push_back(
        running_container("app", {{"Devices", JsonArray{Json(JsonObject{{"PathOnHost", path}})}}}));
    return inventory;
  };
  CHECK(find_start_faults(with_device("/dev/null")).empty());
  CHECK(has_only_fault(with_device("/dev/renamed"), StartFault::Cause::kMissingDevice, "/dev/renamed"));
}

TEST_CASE("migration start faults: a container that another one joins must run and move") {
  const std::vector<std::pair<std::string, Json>> references = {{"NetworkMode", "container:vpn"},
                                                                {"PidMode", "container:vpn"},
                                                                {"IpcMode", "container:vpn"},
                                                                {"Links", JsonArray{Json("/vpn:/app/vpn")}}};
  for (const auto& [key, value] : references) {
    Inventory inventory;
    inventory.containers.push_back(running_container("app", {{key, value}}));
    inventory.other_containers.push_back(running_container("vpn"));
    CHECK(has_only_fault(inventory, StartFault::Cause::kMissingContainer, "vpn"));
    inventory.containers.push_back(running_container("vpn"));
    CHECK(find_start_faults(inventory).empty());
    inventory.containers[1].at("State").at("Running") = false;
    CHECK(has_only_fault(inventory, StartFault::Cause::kStoppedContainer, "vpn"));
  }
}

}  // namespace panal::migration
