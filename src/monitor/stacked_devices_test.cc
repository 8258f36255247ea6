#include "monitor/stacked_devices.h"

#include <doctest/doctest.h>

#include "io/host_files_test.h"

namespace panal {

TEST_CASE("stacked devices: I/O through LVM on RAID counts once, beside direct I/O to a disk") {
  test::MemoryFiles files;
  const auto add_file = [&files](const std::string& device, const std::string& dir, const char* name,
                                 const char* text) {
    const std::string path = "/sys/dev/block/" + device + "/slaves/" + dir;
    REQUIRE(files.make_dirs(path));
    REQUIRE(files.write_file(path + "/" + name, text));
  };
  add_file("254:0", "md0", "dev", "9:0\n");
  add_file("9:0", "sdb", "dev", "8:16\n");
  add_file("9:0", "sda2", "dev", "8:2\n");
  add_file("9:0", "sda2", "partition", "2\n");
  add_file("9:0", "sda2/..", "dev", "8:0\n");

  const std::vector<BlkioCounter> counters = {
      {254, 0, "write", 100}, {9, 0, "write", 100}, {8, 0, "write", 107}, {8, 16, "write", 100},
      {254, 0, "Read", 50},   {9, 0, "Read", 50},   {8, 0, "Read", 20},   {8, 16, "Read", 30}};
  BlockDevices devices(files);
  CHECK(devices.total(counters, "write") == 107U);
  CHECK(devices.total(counters, "read") == 50U);
}

TEST_CASE("stacked devices: a network card counts under any name, and its VLAN does not") {
  using Names = std::set<std::string>;
  test::MemoryFiles files;
  const Names all = {"lo", "em1", "eth0", "eth0.10", "bond0", "docker0", "wg0"};
  CHECK(physical_interfaces(files, all) == Names{"eth0"});
  REQUIRE(files.make_dirs("/sys/class/net/em1/device"));
  REQUIRE(files.make_dirs("/sys/class/net/eth0/device"));
  CHECK(physical_interfaces(files, all) == Names{"em1", "eth0"});
}

}  // namespace panal
