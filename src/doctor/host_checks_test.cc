#include "doctor/host_checks.h"

#include <doctest/doctest.h>

#include "base/text.h"
#include "doctor/fix_commands.h"

namespace panal {
namespace {

using Strings = std::vector<std::string>;

std::string failed_checks(const HostFacts& facts) {
  Strings names;
  for (const Problem& problem : check_host(facts)) names.push_back(problem.kind.check());
  return join(names, " ");
}

}  // namespace

TEST_CASE("doctor: facts that were not collected are no problem") { CHECK(failed_checks({}) == ""); }

TEST_CASE("doctor: a mounted disk that lacks bytes or inodes is a problem of its own check") {
  constexpr int64_t kGigabyte = int64_t{1} << 30;
  HostFacts facts;
  facts.storage.mounted_disks = {{"/large", {900 * kGigabyte, 100 * kGigabyte}, {"a"}},
                                 {"/tight", {90 * kGigabyte, 10 * kGigabyte}, {"a", "b", "c", "d", "e"}},
                                 {"/mail", {kGigabyte, kGigabyte, 1000, 0}, {"a"}}};
  REQUIRE(failed_checks(facts) == "mounts mounts");
  const std::vector<Problem> problems = check_host(facts);
  CHECK(problems[0].message.starts_with("The disk at /tight is 90% full"));
  CHECK(problems[0].message.ends_with(": a, b, c and 2 more."));
  CHECK(problems[0].extent == ProblemExtent::kPartial);
  CHECK(problems[1].commands == Strings{"du --inodes -xh -d 2 /mail | sort -h | tail"});
  CHECK(problems[1].extent == ProblemExtent::kTotal);
}

TEST_CASE("doctor: VXLAN is needed only in a swarm") {
  HostFacts facts{.kernel = {.missing_modules = {"vxlan"}}};
  CHECK(failed_checks(facts) == "");
  facts.swarm.node_id = "n1";
  CHECK(check_host(facts).at(0).commands == Strings{"modprobe vxlan"});
  facts.kernel.has_module_directory = false;
  CHECK(check_host(facts).at(0).commands == Strings{"reboot"});
}

TEST_CASE("doctor: a kernel is judged by its features, not by its number") {
  CHECK(failed_checks({.kernel = {.release = "5.14.0-503.el9.x86_64"}}) == "");
  CHECK(failed_checks({.kernel = {.release = "6.1.0", .has_mount_setattr = false}}) == "kernel");
}

TEST_CASE("doctor: the daemon must not stay in systemd's SELinux domain") {
  HostFacts facts{.program_selinux_context = "system_u:object_r:bin_t:s0"};
  for (const std::string domain : {"unconfined_service_t", "initrc_t", "cloud_init_t"}) {
    facts.daemon.selinux_context = "system_u:system_r:" + domain + ":s0";
    CHECK(failed_checks(facts) == "");
  }
  facts.daemon.selinux_context = "system_u:system_r:init_t:s0";
  CHECK(failed_checks(facts) == "selinux");
  CHECK(check_host(facts).at(0).commands == Strings{"panal install", "systemctl restart panal"});
  CHECK(failed_checks({.program_selinux_context = "system_u:object_r:lib_t:s0"}) == "selinux");
}

TEST_CASE("doctor: SELinux must allow executable memory") {
  CHECK(check_host({.selinux_execmem_setting = "allow_execmem=on"}).at(0).commands.at(0) ==
        "setsebool -P allow_execmem=on");
}

TEST_CASE("doctor: the fix for a disabled memory controller depends on the boot loader") {
  HostFacts facts{.kernel = {.missing_controllers = {"memory"}, .disabled_controllers = {"memory"}}};
  CHECK(check_host(facts).at(0).commands.at(1) == "update-grub");
  facts.kernel.is_raspberry_pi = true;
  CHECK(check_host(facts).at(0).commands.at(0) ==
        "sed -i '1s/$/ cgroup_enable=memory/' /boot/firmware/cmdline.txt");
}

TEST_CASE("doctor: limits are problems shortly before they are reached") {
  CHECK(failed_checks({.kernel = {.conntrack_count = 800, .conntrack_max = 1000}}) == "");
  CHECK(failed_checks({.kernel = {.conntrack_count = 900, .conntrack_max = 1000}}) == "conntrack");
  CHECK(failed_checks({.storage = {.space = DiskSpace{900LL << 30, 100LL << 30}}}) == "");
  CHECK(failed_checks({.storage = {.space = DiskSpace{9LL << 30, 1LL << 30}}}) == "disk");
  CHECK(failed_checks({.storage = {.space = DiskSpace{1, 100LL << 30, 990, 10}}}) == "disk");

  const WallTime issued{1000 * 24h};
  HostFacts facts{.now = issued + 80h,
                  .swarm = {.node_id = "n1", .certificate = Validity{issued, issued + 100h}}};
  CHECK(failed_checks(facts) == "");
  facts.now = issued + 91h;
  CHECK(failed_checks(facts) == "certificate");
  facts.daemon.api_certificate = facts.swarm.certificate;
  CHECK(failed_checks(facts) == "api certificate");
}

TEST_CASE("doctor: a dead DNS server matters only ahead of one that responds") {
  CHECK(failed_checks({.dns = DnsFacts{{{"192.0.2.1", true}, {"192.0.2.2", false}}}}) == "");
  CHECK(failed_checks({.dns = DnsFacts{{{"192.0.2.1", false}, {"192.0.2.2", false}}}}) == "dns dns");
  CHECK(failed_checks({.dns = DnsFacts{}}) == "dns");
  CHECK(failed_checks({.dns = DnsFacts{.servers = {{"192.0.2.1", false}}, .is_offline = true}}) == "");
}

TEST_CASE("doctor: default and summary routes do not count as overlaps") {
  for (const auto& [route, expected] : {std::pair{"0.0.0.0/0", ""},
                                        {"10.0.0.0/8", ""},
                                        {"10.1.0.0/16", ""},
                                        {"10.0.0.0/16", "subnets"},
                                        {"10.0.0.0/24", "subnets"},
                                        {"10.0.0.7/32", "subnets"}})
    CHECK(failed_checks({.daemon = {.routes = {{route, "eth0"}}, .subnets = {{"a", "10.0.0.0/24"}}}}) ==
          expected);
}

TEST_CASE("doctor: the commands that open a port match the node's firewall") {
  const PortRule udp{"udp", 4789, false, {"192.0.2.1"}};
  const InputFilters::Chain iptables{"ip", "filter", "INPUT"};
  CHECK(commands_to_allow(udp, {}).empty());
  CHECK(commands_to_allow(udp, {.chains = {iptables, {"ip6", "filter", "INPUT"}}}) ==
        Strings{"iptables -I INPUT -s 192.0.2.1 -p udp --dport 4789 -j ACCEPT"});
  CHECK(commands_to_allow(udp, {.chains = {iptables}, .ufw = true}) ==
        Strings{"ufw prepend allow from 192.0.2.1 to any port 4789 proto udp"});
  CHECK(commands_to_allow({"tcp", 2377}, {.chains = {{"inet", "firewalld", "filter_INPUT"}}}) ==
        Strings{"firewall-cmd --permanent --add-rich-rule='rule priority=-1 family=ipv4 port port=2377 "
                "protocol=tcp accept'",
                "firewall-cmd --reload"});
  CHECK(commands_to_allow({"tcp", 7946}, {.chains = {{"inet", "a'$(b)", "in"}}}) ==
        Strings{"nft insert rule inet 'a'\\''$(b)' in tcp dport 7946 accept"});
}

TEST_CASE("doctor: a pending join names the address, the last error and the way out") {
  const Problem problem =
      check_host({.swarm = {.pending_join = PendingJoin{"192.0.2.9:2377", "no route to host"}}}).at(0);
  CHECK(problem.kind == ProblemKind::kJoinPending);
  CHECK(problem.message.ends_with("192.0.2.9:2377 has responded: no route to host."));
  CHECK(problem.commands == Strings{"panal swarm leave"});
}

TEST_CASE("doctor: an advertised address that the host lacks gets a hint only in the host's own subnet") {
  HostFacts facts;
  facts.daemon.routes = {{"0.0.0.0/0", "eth0"}, {"10.0.0.0/8", "eth0"}, {"10.88.0.0/24", "eth0"}};
  facts.swarm.other_addresses.emplace_back("eth0", "10.88.0.4");
  for (const char* forwarded : {"203.0.113.7", "10.1.0.1"}) {
    facts.swarm.address = forwarded;
    CHECK(find_host_hints(facts).empty());
  }
  facts.swarm.address = "10.88.0.33";
  CHECK(find_host_hints(facts).at(0).commands == Strings{"panal swarm update --advertise-addr 10.88.0.4"});
}

TEST_CASE("doctor: the commands are those of the host's service manager and package manager") {
  HostFacts facts{.missing_programs = {"nft"}, .daemon = {.executable_replaced = true}};
  facts.tools =
      choose_host_tools([](const std::string& path) { return path == "/run/openrc" || path == "/sbin/apk"; });
  CHECK(check_host(facts).at(0).commands == Strings{"apk add nftables"});
  CHECK(check_host(facts).at(1).commands == Strings{"rc-service panal restart"});
  facts.tools = choose_host_tools([](const std::string&) { return false; });
  for (const Problem& problem : check_host(facts))
    CHECK((problem.commands.empty() && problem.remedy == Remedy::kManual));
}

}  // namespace panal
