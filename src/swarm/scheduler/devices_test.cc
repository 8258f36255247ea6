#include "swarm/scheduler/devices.h"

#include <doctest/doctest.h>

#include "model/device_labels.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {

static DeviceOffer test_offer() {
  return {.patterns = {"/dev/tty*", "/dev/net/tun", "a.com/gpu=*"},
          .devices = {{"/dev/net/tun"},
                      {"/dev/stick", {"c 188:0"}},
                      {"/dev/ttyUSB0", {"c 188:0"}},
                      {"/dev/ttyUSB1", {"c 188:1"}},
                      {"a.com/gpu=0", {"c 195:0"}, /*is_gpu=*/true},
                      {"a.com/gpu=1", {"c 195:1"}, /*is_gpu=*/true},
                      {"a.com/gpu=uuid", {"c 195:0"}}},
          .cgroup_rules = {"c 188:* rw"}};
}

// Returns the claimed names, or the start of the explanation.
static std::string claimed(const Labels& labels, const HeldDevices& held = {}) {
  const auto devices = select_devices(test_offer(), parse_device_labels(labels).value(), held);
  std::string out = devices ? "" : explain_shortage(devices.error());
  for (const NamedDevice& device : devices.value_or(std::vector<NamedDevice>{})) out += device.name + " ";
  return out.substr(0, out.find('('));
}

static void add_node_with_devices(test::Cluster& c, const std::string& id, DeviceOffer offer = test_offer()) {
  Node node = c.add_node(id);
  node.description.device_offer = std::move(offer);
  c.put(Kind::kNode, node);
}

static ServiceSpec spec_with_device(test::Cluster& c, const std::string& name, const std::string& path) {
  ServiceSpec spec = c.make_spec(name, 1);
  spec.task.devices = parse_device_labels({{kDevicesLabel, path}}).value();
  spec.update = UpdateConfig{.order = UpdateOrder::kStartFirst};
  return spec;
}

// Unlike Cluster::update(), this names the base version, which marks the write as a user's.
static void update_as_user(test::Cluster& c, const std::string& id, ServiceSpec spec) {
  Service service = c.store.services.at(id);
  change_spec(service, std::move(spec), SpecChange::kUpdate, c.now);
  Command command;
  command.put(Kind::kService, service, service.meta.version);
  c.apply(std::move(command));
}

TEST_CASE("devices: a unit has one holder, under any name") {
  const HeldDevices held = {{"/dev/ttyUSB0", {"c 188:0"}}, {"/dev/net/tun"}, {"a.com/gpu=uuid", {"c 195:0"}}};
  CHECK(claimed({{kDevicesLabel, "/dev/stick"}}, held) == "have /dev/stick in use ");
  CHECK(claimed({{kDevicesLabel, "/dev/net/tun"}, {kGpusLabel, "1"}}, held) == "/dev/net/tun a.com/gpu=1 ");
  CHECK(claimed({{kGpusLabel, "all"}}, held) == "have the GPUs that this task needs in use ");
  CHECK(claimed({{kGpusLabel, "1; device=uuid"}}) == "a.com/gpu=1 a.com/gpu=uuid ");
  // The holder got this name while it was shared, or while it led to another device.
  CHECK(claimed({{kDevicesLabel, "/dev/ttyUSB0"}}, {{"/dev/stick"}}) == "have /dev/ttyUSB0 in use ");
}

TEST_CASE("devices: a missing device and a forbidden one have different explanations") {
  CHECK(claimed({{kDevicesLabel, "/dev/ttyACM0"}}) == "lack /dev/ttyACM0 ");
  CHECK(claimed({{kDevicesLabel, "/dev/sda"}}) == "do not allow /dev/sda ");
  CHECK(claimed({{kGpusLabel, "3"}}) == "lack 3 GPUs ");
  CHECK(claimed({{kGpusLabel, "driver=nvidia"}}) == "do not allow nvidia GPUs ");
  CHECK(claimed({{kPrivilegedLabel, "yes"}}) == "do not allow privileged tasks ");
  CHECK(claimed({{kCgroupRulesLabel, "c 188:1 r"}}).empty());
  for (const char* rule : {"c 188:1 rwm", "b 188:1 r", "c *:1 r", "a 188:1 r"})
    CHECK(claimed({{kCgroupRulesLabel, rule}}).starts_with("do not allow the device cgroup rule"));
}

TEST_CASE("devices: a start-first update keeps its device from a task that has been waiting") {
  test::Cluster c;
  add_node_with_devices(c, "pi");
  ServiceSpec spec = spec_with_device(c, "holder", "/dev/stick");
  const std::string holder = c.add_service(spec);
  c.settle();
  const std::string waiting = c.add_service(spec_with_device(c, "earlier-id", "/dev/ttyUSB0"));
  c.settle();
  spec.task.container.image = "image:2";
  c.update(holder, spec);
  c.settle();
  CHECK(c.update_state(holder) == "completed");
  CHECK(c.running(holder).size() == 1);
  CHECK(c.running(waiting).empty());
}

TEST_CASE(
    "devices: a task with a local volume keeps serving if another service has the device that it needs "
    "next") {
  test::Cluster c;
  add_node_with_devices(c, "pi");
  c.add_service(spec_with_device(c, "holder", "/dev/stick"));
  ServiceSpec spec = c.make_spec("db", 1);
  spec.update = UpdateConfig{.order = UpdateOrder::kStartFirst};
  spec.task.reservations.memory_bytes = 1 << 20;
  Mount& mount = spec.task.container.mounts.emplace_back();
  mount.type = "volume";
  mount.source = "data";
  mount.target = "/data";
  const std::string id = c.add_service(spec);
  c.settle();
  const std::string old = c.running(id).at(0).meta.id;

  spec.task.devices = parse_device_labels({{kDevicesLabel, "/dev/stick"}}).value();
  c.update(id, spec);
  c.settle();
  REQUIRE(c.running(id).size() == 1);
  CHECK(c.running(id).at(0).meta.id == old);
}

TEST_CASE("devices: the old task keeps serving if another node can take the new one") {
  test::Cluster c;
  add_node_with_devices(c, "pi");
  ServiceSpec spec = spec_with_device(c, "holder", "/dev/stick");
  const std::string id = c.add_service(spec);
  c.settle();
  const std::string old = c.running(id).at(0).meta.id;
  c.set_availability("pi", Availability::kPause);
  spec.task.container.image = "image:2";
  c.update(id, spec);
  c.settle();

  c.set_availability("pi", Availability::kActive);
  add_node_with_devices(c, "laptop");
  c.reconcile_once();
  CHECK(c.store.task(old)->serving);
  c.settle();
  CHECK(c.running(id).at(0).node_id == "laptop");
}

TEST_CASE("devices: two start-first updates can swap their devices") {
  test::Cluster c;
  add_node_with_devices(c, "pi");
  const std::string a = c.add_service(spec_with_device(c, "a", "/dev/ttyUSB0"));
  const std::string b = c.add_service(spec_with_device(c, "b", "/dev/ttyUSB1"));
  c.settle();
  update_as_user(c, a, spec_with_device(c, "a", "/dev/ttyUSB1"));
  c.settle();
  CHECK(c.running(a).at(0).devices.at(0).name == "/dev/ttyUSB0");
  update_as_user(c, b, spec_with_device(c, "b", "/dev/ttyUSB0"));
  c.settle();
  CHECK(c.running(a).at(0).devices.at(0).name == "/dev/ttyUSB1");
  CHECK(c.running(b).at(0).devices.at(0).name == "/dev/ttyUSB0");
}

TEST_CASE("devices: a global service follows the devices, and a running task survives their loss") {
  test::Cluster c;
  add_node_with_devices(c, "pi");
  c.add_node("laptop");
  ServiceSpec spec = spec_with_device(c, "agent", "/dev/stick");
  spec.mode = ServiceMode::kGlobal;
  const std::string id = c.add_service(spec);
  c.settle();
  CHECK(c.tasks(id).size() == 1);
  add_node_with_devices(c, "pi", {});
  add_node_with_devices(c, "laptop");
  c.settle();
  CHECK(c.running(id).size() == 2);
}

}  // namespace panal
