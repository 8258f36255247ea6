#include "network/path_mtu.h"

#include <doctest/doctest.h>

#include <random>

#include "network/overlay_mtu.h"
#include "network/probe_packet.h"

namespace panal {

namespace {

using Traffic = PathMtuMonitor::Traffic;

// One path that drops packets above `limit`, and a share of the others.
struct MtuFixture {
  PathMtuMonitor monitor;
  MonoTime now{1h};
  int limit = 1500;
  double loss = 0;
  bool is_up = true;
  std::mt19937 random{1};  // NOLINT(cert-msc51-cpp): the test must be reproducible.

  // Returns the number of rounds that the search took.
  int run(Traffic traffic, int max_rounds = 200) {
    monitor.refresh("a", traffic, now);
    int rounds = 0;
    for (; !monitor.searching().empty() && rounds < max_rounds; ++rounds) {
      const auto probes =
          monitor.next_round([this](const auto&) { return is_up ? std::optional(0) : std::nullopt; });
      for (const auto& probe : probes)
        if (is_up && probe.size <= limit && !std::bernoulli_distribution(loss)(random))
          monitor.on_response(probe.node, probe.size);
      now += 150ms;
    }
    return rounds;
  }
};

}  // namespace

TEST_CASE("path MTU: the search finds every limit exactly, within 25 rounds") {
  for (int limit = kMinPathMtu; limit <= 1500; ++limit) {
    MtuFixture fixture{.limit = limit};
    CHECK(fixture.run(Traffic::kIdle) <= (limit == 1500 ? 2 : 25));
    REQUIRE(fixture.monitor.mtu("a") == limit);
    CHECK(fixture.monitor.limits().empty() == (limit == 1500));
  }
}

TEST_CASE("path MTU: an idle path is searched every ten minutes, and grows again") {
  MtuFixture fixture{.limit = 1400};
  fixture.run(Traffic::kIdle);
  fixture.limit = 1500;
  fixture.now += 9min;
  CHECK(fixture.run(Traffic::kIdle) == 0);
  fixture.now += 1min;
  fixture.run(Traffic::kIdle);
  CHECK(fixture.monitor.mtu("a") == 1500);
  CHECK(fixture.monitor.limits().empty());
}

TEST_CASE("path MTU: a path with traffic notices a new limit within seconds, and a changed path at once") {
  MtuFixture fixture;
  fixture.run(Traffic::kActive);
  fixture.limit = 1280;
  fixture.now += PathMtuMonitor::kCheckInterval;
  fixture.run(Traffic::kActive);
  CHECK(fixture.monitor.mtu("a") == 1280);

  fixture.limit = 1420;
  fixture.monitor.on_path_changed("a");
  CHECK(fixture.monitor.mtu("a") == 1280);
  fixture.run(Traffic::kIdle);
  CHECK(fixture.monitor.mtu("a") == 1420);
}

TEST_CASE("path MTU: a new limit is searched again within a minute, and then every ten minutes") {
  for (const int later_limit : {1000, 1500}) {
    MtuFixture fixture;
    fixture.run(Traffic::kActive);
    fixture.limit = 1000;
    fixture.now += PathMtuMonitor::kCheckInterval;
    fixture.run(Traffic::kActive);
    REQUIRE(fixture.monitor.mtu("a") == 1000);

    fixture.limit = later_limit;
    fixture.now += 1min;
    CHECK(fixture.run(Traffic::kIdle) > 0);
    CHECK(fixture.monitor.mtu("a") == later_limit);
    fixture.now += 9min;
    CHECK(fixture.run(Traffic::kIdle) == 0);
  }
}

TEST_CASE("path MTU: neither an outage nor random loss lowers it") {
  MtuFixture fixture;
  fixture.run(Traffic::kActive);
  fixture.is_up = false;
  fixture.now += 1min;
  fixture.run(Traffic::kActive);
  CHECK(fixture.monitor.mtu("a") == 1500);

  fixture.is_up = true;
  fixture.loss = 0.2;
  for (int i = 0; i < 1000; ++i) {
    fixture.now += PathMtuMonitor::kCheckInterval;
    fixture.run(Traffic::kActive);
    REQUIRE(fixture.monitor.mtu("a") == 1500);
  }
}

TEST_CASE("path MTU: it stays unknown if no padded probe arrives") {
  MtuFixture fixture{.limit = 100};
  fixture.run(Traffic::kIdle);
  CHECK(fixture.monitor.mtu("a") == 0);
  CHECK(fixture.monitor.limits().empty());
}

TEST_CASE("path MTU: the other node's announcement limits it, but is not announced back") {
  MtuFixture fixture;
  CHECK(fixture.monitor.announcement("a") == 0);
  fixture.run(Traffic::kIdle);
  fixture.monitor.on_announcement("a", 1300);
  fixture.monitor.on_announcement("a", 0);
  fixture.monitor.on_response("a", 9000);
  CHECK(fixture.monitor.mtu("a") == 1300);
  CHECK(fixture.monitor.announcement("a") == 1500);
  fixture.monitor.set_device_mtu(1280);
  CHECK(fixture.monitor.mtu("a") == 1280);
  CHECK(fixture.monitor.limits().empty());
}

TEST_CASE("overlay MTU: links follow the device, and routes follow the path") {
  const auto ipv4 = [](OverlayOptions options, VxlanSource source, int path_mtu) {
    return overlay_mtu(options, OverlayFamilies::kIpv4, source, path_mtu);
  };
  CHECK(ipv4({}, {"10.0.0.1", 1500}, 1500) == OverlayMtu{1450, 0});
  CHECK(ipv4({}, {"10.0.0.1", 1500}, 1400) == OverlayMtu{1450, 1350});
  CHECK(ipv4({}, {"10.0.0.1", 1280}, 1280) == OverlayMtu{1230, 0});
  CHECK(ipv4({}, {"10.0.0.1", 9000}, 9000) == OverlayMtu{1450, 0});
  CHECK(ipv4({}, {"fd00::1", 1500}, 1500) == OverlayMtu{1430, 0});
  CHECK(ipv4({.mtu = 8950, .has_mtu = true}, {"10.0.0.1", 9000}, 1500) == OverlayMtu{8950, 1450});
  CHECK(ipv4({.mtu = 1412, .encrypted = true}, {"10.0.0.1", 1500}, 1400) == OverlayMtu{1412, 1312});
  CHECK(ipv4({.mtu = 1412, .encrypted = true}, {"240.80.0.1", 1420}, 1420) == OverlayMtu{1370, 0});
  CHECK(overlay_mtu({}, OverlayFamilies::kDualStack, {"10.0.0.1", 1280}, 1280) == OverlayMtu{1280, 1230});
  CHECK(mesh_mtu(1350, {"10.0.0.1", 1500}, 1500) == OverlayMtu{1350, 0});
  CHECK(mesh_mtu(1150, {"10.0.0.1", 1500}, 1500) == OverlayMtu{1280, 1150});
}

TEST_CASE("probes: a request carries its source and announcement, and a response its tag") {
  constexpr size_t kVxlanHeaderBytes = 8;
  const ProbePacket probe{
      .source = 0x0a000002, .destination = 0x0a000003, .tag = 1400, .announced_mtu = 1280};
  CHECK(encode_probe(probe, 1372).size() == 1372);
  const std::string request = encode_probe(probe, 0).substr(kVxlanHeaderBytes);
  REQUIRE(request.size() == kProbeFrameBytes);
  CHECK(decode_probe_frame(request) == ProbeFrame{ProbeFrame::Kind::kProbe, probe.source, 0, 1280});
  CHECK(!decode_probe_frame(request.substr(0, kProbeFrameBytes - 1)));

  // The kernel sets the operation and swaps the IP addresses.
  std::string response = request;
  response[21] = 2;
  response.replace(28, 4, request.substr(38, 4)).replace(38, 4, request.substr(28, 4));
  CHECK(decode_probe_frame(response) == ProbeFrame{ProbeFrame::Kind::kResponse, probe.destination, 1400, 0});
}

}  // namespace panal
