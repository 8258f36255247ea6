#include "sys/network/container_rules.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <sched.h>

#include <thread>

#include "sys/netlink/namespaces.h"
#include "sys/network/ruleset_watch.h"
#include "sys/nft/dns_rules.h"

namespace panal {

// The descriptor is invalid without the privilege to create a namespace.
static Fd create_test_namespace() {
  Fd ns;
  std::thread([&ns] {
    if (::unshare(CLONE_NEWNET) == 0) ns = Fd(::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC));
  }).join();
  return ns;
}

static void load_test_redirect(const std::string& ns_path, DnsRedirect redirect) {
  const auto entered = NamespaceGuard::enter(ns_path);
  REQUIRE(entered);
  CHECK(nft::redirect_dns(redirect.udp_port, redirect.tcp_port));
}

TEST_CASE("container rules: two overlapping changes by the daemon are not another program's" *
          doctest::skip(!create_test_namespace())) {
  const Fd ns = create_test_namespace();
  const std::string path = "/proc/self/fd/" + std::to_string(ns.get());
  const DnsRedirect redirect{40000, 40001};
  const std::map<std::string, VipTable> vips = {{path, {{{"10.0.1.2", {"10.0.1.3"}}}}}};
  AsioLoop loop;
  Scope scope;
  ContainerRules rules(loop, scope);
  const auto test = [&]() -> Task<void> {
    load_test_redirect(path, redirect);
    CHECK(co_await rules.set_vips(vips));
    rules.track_dns_redirect(path, redirect);
    CHECK(co_await rules.repair(path) == false);

    load_test_redirect(path, {1, 2});
    CHECK(co_await rules.repair(path) == true);
    CHECK(co_await rules.repair(path) == false);

    CHECK(co_await run_nft(loop, path, "flush chain ip lb refusals"));
    CHECK(co_await rules.repair(path) == true);
    loop.stop();
  };
  loop.post([&] { scope.spawn(test()); });
  loop.run();
}

}  // namespace panal
