#include "container/resources.h"

#include <doctest/doctest.h>

#include "container/oci_json.h"

namespace panal {
namespace {

const HostFeatures kMachine{4, "0-3", "0"};

std::string error_of(void (*set)(HostConfig&)) {
  HostConfig host;
  set(host);
  const auto result = check_resources(host, kMachine);
  return result ? "" : result.error().message;
}

}  // namespace

TEST_CASE("lists of CPUs") {
  CHECK(parse_cpu_list("0-2,7") == std::set<int>{0, 1, 2, 7});
  CHECK(parse_cpu_list("3") == std::set<int>{3});
  for (const auto* text : {"", "a", "1-", "-1", "2-1", "0,,1", "0-100000"})
    CHECK_MESSAGE(!parse_cpu_list(text), std::string(text));
}

TEST_CASE("resources: invalid limits get Docker's error messages") {
  CHECK(error_of([](HostConfig&) {}) == "");
  CHECK(error_of([](HostConfig& host) { host.memory = 1 << 20; }) == "Minimum memory limit allowed is 6MB");
  CHECK(error_of([](HostConfig& host) { host.memory = 64 << 20, host.memory_swap = 32 << 20; }) ==
        "Minimum memoryswap limit should be larger than memory limit, see usage");
  CHECK(error_of([](HostConfig& host) { host.memory = 64 << 20, host.memory_swap = -1; }) == "");
  CHECK(error_of([](HostConfig& host) { host.memory = 64 << 20, host.memory_reservation = 65 << 20; }) ==
        "Minimum memory limit can not be less than memory reservation limit, see usage");
  CHECK(error_of([](HostConfig& host) { host.nano_cpus = 4'000'000'000; }) == "");
  CHECK(error_of([](HostConfig& host) { host.nano_cpus = 4'000'000'001; }) ==
        "range of CPUs is from 0.01 to 4.00, as there are only 4 CPUs available");
  CHECK(error_of([](HostConfig& host) {
          host.nano_cpus = 1;
          host.cpu_quota = 5000;
        }) == "Conflicting options: Nano CPUs and CPU Quota cannot both be set.");
  CHECK(error_of([](HostConfig& host) { host.cpuset_cpus = "1,3"; }) == "");
  CHECK(error_of([](HostConfig& host) { host.cpuset_cpus = "3-4"; }) ==
        "Requested CPUs are not available - requested 3-4, available: 0-3");
  CHECK(error_of([](HostConfig& host) { host.cpuset_cpus = "x"; }) == "Invalid value x for cpuset cpus");
  CHECK(error_of([](HostConfig& host) { host.cpuset_mems = "1"; }) ==
        "Requested memory nodes are not available - requested 1, available: 0");
  CHECK(error_of([](HostConfig& host) { host.cpu_period = 999; }) != "");
  HostConfig oversized;
  oversized.nano_cpus = 1'000'000'000'000;
  oversized.cpuset_cpus = "77";
  CHECK(check_resources(oversized, {}));  // unknown host features are not checked
}

TEST_CASE("resources: an update changes only the limits that it sets") {
  HostConfig host;
  host.memory = 64 << 20, host.memory_swap = 128 << 20, host.cpu_shares = 512;
  UpdateRequest request;
  request.limits.memory = 100 << 20, request.limits.pids_limit = 7;
  const auto changed = apply_update(host, request, kMachine).value();
  CHECK(changed.memory == 100 << 20);
  CHECK(changed.memory_swap == 128 << 20);
  CHECK(changed.cpu_shares == 512);
  CHECK(changed.pids_limit == 7);
  request.limits.memory = 200 << 20;
  CHECK(apply_update(host, request, kMachine).error().message ==
        "Memory limit should be smaller than already set memoryswap limit, update the memoryswap at the same "
        "time");
  request.limits.memory_swap = -1;
  CHECK(apply_update(host, request, kMachine).has_value());
  UpdateRequest cpus;
  cpus.limits.nano_cpus = 500'000'000;
  CHECK(apply_update(host, cpus, kMachine).value().nano_cpus == 500'000'000);
  host.cpu_quota = 20000;
  CHECK(!apply_update(host, cpus, kMachine));
}

TEST_CASE("resources: limits are translated to the OCI format") {
  HostConfig host;
  CHECK(resources_json(host, false).get_object().empty());
  host.memory = 64 << 20, host.memory_swap = -1, host.nano_cpus = 1'500'000'000, host.pids_limit = 9,
  host.memory_swappiness = 60;
  const Json v1 = resources_json(host, false), v2 = resources_json(host, true);
  CHECK(v1.at_pointer("/memory/swap") == -1);
  CHECK(v1.at_pointer("/memory/swappiness") == 60);
  CHECK(!v2.at("memory").get_object().contains("swappiness"));
  CHECK(v2.at_pointer("/cpu/quota") == 150000);
  CHECK(v2.at_pointer("/pids/limit") == 9);
}

TEST_CASE("resources: block device limits use device numbers") {
  HostConfig host;
  host.blkio.weight = 300;
  host.blkio.weights = {{"/dev/a", 200}};
  host.blkio.read_bps = {{"/dev/a", 1 << 20}, {"/dev/unknown", 1}};
  host.blkio.write_iops = {{"/dev/b", 50}};
  const Json j = resources_json(host, false, {{"/dev/a", {8, 0}}, {"/dev/b", {8, 16}}});
  CHECK(j.at_pointer("/blockIO/weight") == 300);
  CHECK(j.at_pointer("/blockIO/weightDevice") == Json{{{"major", 8}, {"minor", 0}, {"weight", 200}}});
  CHECK(j.at_pointer("/blockIO/throttleReadBpsDevice") ==
        Json{{{"major", 8}, {"minor", 0}, {"rate", 1 << 20}}});
  CHECK(j.at_pointer("/blockIO/throttleWriteIOPSDevice/0/minor") == 16);
  CHECK(error_of([](HostConfig& c) { c.blkio.weight = 5; }) == "Range of blkio weight is from 10 to 1000");
  CHECK(error_of([](HostConfig& c) { c.blkio.weights = {{"/dev/a", 2000}}; }) ==
        "Range of blkio weight is from 10 to 1000");
}

TEST_CASE("resources: an update replaces device lists and resets omitted devices") {
  HostConfig host;
  host.blkio.read_bps = {{"/dev/a", 1}, {"/dev/b", 1}};
  host.blkio.write_iops = {{"/dev/a", 1}};
  UpdateRequest request;
  request.read_bps.emplace({ThrottleDevice{"/dev/b", 2}});
  const BlkioLimits after = apply_update(host, request, kMachine).value().blkio;
  CHECK(after.read_bps == std::vector<ThrottleDevice>{{"/dev/b", 2}});
  CHECK(after.write_iops == host.blkio.write_iops);
  CHECK(removed_device_limits(host.blkio, after, {{"/dev/a", {8, 0}}, {"/dev/b", {8, 16}}}) ==
        std::vector<DeviceLimit>{{DeviceLimit::Kind::kReadBps, 8, 0}});
}

TEST_CASE("resources: unsupported limits are discarded with Docker's warnings") {
  HostConfig host;
  host.oom_kill_disable = true;
  host.memory_swappiness = 60;
  host.blkio.weight = 300;
  HostFeatures machine = kMachine;
  machine.blkio_weight = false;
  HostConfig v1 = host, v2 = host;
  CHECK(discard_unsupported_limits(v1, kMachine, false) ==
        std::vector<std::string>{"OOM killer is disabled for the container, but no memory limit is set, this "
                                 "can result in the system running out of resources."});
  CHECK(v1.oom_kill_disable == true);
  CHECK(discard_unsupported_limits(v2, machine, true).size() == 3);
  CHECK(!v2.oom_kill_disable);
  CHECK(!v2.memory_swappiness);
  CHECK(v2.blkio.weight == 0);
  HostConfig devices;
  devices.blkio.weights.push_back({});
  machine.blkio_weight_device = false;
  CHECK(discard_unsupported_limits(devices, machine, true).size() == 1);
  CHECK(devices.blkio.weights.empty());
  devices.cpu_rt_runtime = 1000;
  CHECK(check_resources(devices, kMachine));
  machine.cpu_realtime = false;
  CHECK(check_resources(devices, machine).error().message ==
        "kernel does not support CPU real-time scheduler");
  HostConfig plain;
  CHECK(discard_unsupported_limits(plain, machine, true).empty());
}

TEST_CASE("resources: limits of missing cgroup controllers are discarded with a warning") {
  HostConfig requested;
  requested.memory = 64 << 20;
  requested.memory_reservation = 32 << 20;
  requested.cpu_shares = 512;
  requested.cpu_quota = 50000;
  requested.cpuset_cpus = "0";
  requested.pids_limit = 10;
  HostConfig host = requested;
  CHECK(discard_unsupported_limits(host, kMachine, true).empty());

  HostFeatures machine = kMachine;
  machine.swap = false;
  CHECK(discard_unsupported_limits(host, machine, false).size() == 1);
  CHECK(host.memory == requested.memory);
  CHECK(host.memory_swap == -1);

  machine.memory = machine.cpu_shares = machine.cpu_quota = machine.cpuset = machine.pids = false;
  for (const bool cgroup_v2 : {false, true}) {
    host = requested;
    host.oom_kill_disable = true;
    host.memory_swappiness = 10;
    const auto warnings = discard_unsupported_limits(host, machine, cgroup_v2);
    REQUIRE(warnings.size() == 8);
    CHECK(warnings[0] ==
          "Your kernel does not support memory limit capabilities or the cgroup is not mounted. Limitation "
          "discarded.");
    CHECK(dump(resources_json(host, cgroup_v2, {})) == "{}");
    CHECK(discard_unsupported_limits(host, machine, cgroup_v2).empty());
  }
  host.nano_cpus = 1'000'000'000;
  CHECK(!check_resources(host, machine));
}

}  // namespace panal
