#include "api/metrics/exposition.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("metrics: samples follow their metric's header") {
  Exposition out;
  out.gauge("up", "Whether it is up.", 1);
  out.metric("bytes_total", MetricType::kCounter, "Bytes.");
  out.sample(68719476736, {{"a", "x"}}, {{"b", "y"}});
  out.sample(0.25, {{"a", ""}});
  CHECK(out.take() ==
        "# HELP up Whether it is up.\n# TYPE up gauge\nup 1\n"
        "# HELP bytes_total Bytes.\n# TYPE bytes_total counter\n"
        "bytes_total{a=\"x\",b=\"y\"} 68719476736\nbytes_total{a=\"\"} 0.25\n");
}

TEST_CASE("metrics: user text cannot leave its label") {
  const MetricLabels labels{{"node", "a\"} 1\nfake{b=\"\\"}, {"stack", "K\xf6ln \xc3\xb1"}};
  CHECK(labels.text() == "node=\"a\\\"} 1\\nfake{b=\\\"\\\\\",stack=\"K\xef\xbf\xbdln \xc3\xb1\"");
}

}  // namespace panal
