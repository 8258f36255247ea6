#include "swarm/spec/volume_changes.h"

#include "model/stack.h"
#include "swarm/spec/local_volumes.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {

TEST_CASE("volume changes: a mount without options accepts a volume that its stack has not created") {
  Volume volume;
  volume.options = {{"device", "/old"}};
  Mount mount;
  mount.type = "volume";
  mount.volume_labels[kStackLabel] = "shop";
  CHECK(!is_volume_outdated(volume, mount));
  volume.labels = mount.volume_labels;
  CHECK(is_volume_outdated(volume, mount));
  mount.driver_options = volume.options;
  CHECK(!is_volume_outdated(volume, mount));
  mount.driver_options["device"] = "/new";
  CHECK(is_volume_outdated(volume, mount));
}

TEST_CASE("volume changes: messages have no credentials") {
  CHECK(format_volume_options({{"o", "addr=nas,username=u%x,password=a,,b,vers=3"}, {"type", "cifs"}}) ==
        "o=addr=nas,username=***,password=***,vers=3 type=cifs");
  CHECK(format_volume_options({{"device", "//u:x@nas/share"}, {"secret_key", "x"}}) ==
        "device=***@nas/share secret_key=***");
}

TEST_CASE("volume changes: start-first gets a warning only if two tasks write to one local volume") {
  test::Cluster cluster;
  ServiceSpec spec = cluster.make_spec("db", 1);
  Mount& mount = spec.task.container.mounts.emplace_back();
  mount.type = "volume";
  mount.source = "data-{{.Task.Slot}}";
  std::map<std::string, Volume> own_volumes;
  CHECK(start_first_warning(cluster.store, spec, own_volumes).empty());
  spec.rollback = UpdateConfig{.order = UpdateOrder::kStartFirst};
  CHECK(start_first_warning(cluster.store, spec, own_volumes).contains("--rollback-order stop-first"));
  SUBCASE("read-only") { mount.read_only = true; }
  SUBCASE("anonymous") { mount.source.clear(); }
  SUBCASE("one for each task") { mount.source = "data-{{.Task.ID}}"; }
  SUBCASE("a share") { mount.driver_options["type"] = "nfs4"; }
  SUBCASE("an external share") { own_volumes["data-1"].options["type"] = "cifs"; }
  CHECK(start_first_warning(cluster.store, spec, own_volumes).empty());
}

}  // namespace panal
