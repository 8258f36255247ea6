#include "builder/buildkit/frontend_options.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("frontend options: the hints of current clients are accepted without a warning") {
  const auto requests = parse_frontend_options({{"sharedkey:localdir:extra", "extra:1"},
                                                {"vcs:localdir:context", "."},
                                                {"attest:provenance", "mode=min,inline-only=true"},
                                                {"add-hosts", ""},
                                                {"cache-from", "a,b"},
                                                {"cmdline", "docker/dockerfile:1"}});
  REQUIRE(requests);
  CHECK(requests->ignored.empty());
}

TEST_CASE("frontend options: limits and the hostname take effect") {
  const auto requests =
      parse_frontend_options({{"memory", "1024"}, {"cpusetcpus", "0-1"}, {"hostname", "h"}});
  REQUIRE(requests);
  const BuildRequest& build = requests->builds.at(0);
  CHECK(build.host.memory == 1024);
  CHECK(build.host.cpuset_cpus == "0-1");
  CHECK(build.args.at("BUILDKIT_SANDBOX_HOSTNAME") == "h");
}

TEST_CASE("frontend options: an unknown one is reported, and one that cannot be honored is rejected") {
  CHECK(parse_frontend_options({{"future", "1"}})->ignored == std::vector<std::string>{"future"});
  CHECK(parse_frontend_options({{"attest:sbom", ""}}).error().message ==
        "the attestation sbom is not supported");
  CHECK(check_frontend("gateway.v0", {{"source", "docker/dockerfile:1"}}));
  CHECK(check_frontend("gateway.v0", {{"source", "example/other"}}).error().message ==
        "the frontend example/other is not supported");
}

TEST_CASE("frontend options: a Git source that is sent as an input is read from its address") {
  const FrontendOptions options = with_git_inputs_as_addresses({{"input:context", "git://a/b"},
                                                                {"context:x", "input:git_state_context:x"},
                                                                {"input:context:x", "git://a/c"}});
  CHECK(options.at("context") == "git://a/b");
  CHECK(options.at("context:x") == "git://a/c");
}

}  // namespace panal
