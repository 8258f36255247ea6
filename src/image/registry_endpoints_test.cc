#include "image/registry_endpoints.h"

#include <doctest/doctest.h>

namespace panal {

static std::vector<std::string> urls(const RegistryOptions& o, const std::string& domain,
                                     const std::vector<std::string>& addresses = {}, bool mirrors = true) {
  std::vector<std::string> out;
  for (const auto& e : registry_endpoints(o, domain, addresses, mirrors))
    out.push_back(e.url + (e.mirror ? " mirror" : "") + (e.skip_verify ? " any" : ""));
  return out;
}
using Urls = std::vector<std::string>;

TEST_CASE("only the host and the port of a credential's address select the registry") {
  CHECK(registry_domain("https://index.docker.io/v1/") == "docker.io");
  CHECK(registry_domain("index.docker.io.mirror.test") == "index.docker.io.mirror.test");
  CHECK(registry_domain("https://mirror.test/index.docker.io") == "mirror.test");
  CHECK(registry_domain("http://example.test:5000") == "example.test:5000");
}

TEST_CASE("a registry requires verified TLS unless it is on loopback") {
  CHECK(urls({}, "example.test") == Urls{"https://example.test"});
  for (const std::string local :
       {"localhost:5000", "127.0.0.1:5000", "127.9.9.9:80", "localhost", "[::1]:5000"})
    CHECK(urls({}, local) == Urls{"https://" + local + " any", "http://" + local});
  CHECK(urls({}, "128.0.0.1:5000") == Urls{"https://128.0.0.1:5000"});
  CHECK(registry_endpoints({}, "example.test:5000", {}, true)[0].certs_dir ==
        "/etc/docker/certs.d/example.test:5000");
}

TEST_CASE("insecure registries are named by host or by network") {
  const RegistryOptions o{.insecure_registries = {"old.test:5000", "10.77.0.0/16", "fd00::/8"}};
  CHECK(urls(o, "old.test:5000") == Urls{"https://old.test:5000 any", "http://old.test:5000"});
  CHECK(urls(o, "old.test") == Urls{"https://old.test"});
  CHECK(urls(o, "10.77.3.4:5000").size() == 2);
  CHECK(urls(o, "10.78.3.4:5000").size() == 1);
  CHECK(urls(o, "inside.test", {"192.0.2.1", "10.77.0.9"}).size() == 2);
  CHECK(urls(o, "[fd00::7]:5000").size() == 2);
}

TEST_CASE("mirrors come first, for Docker Hub only, and not for a push") {
  const RegistryOptions o{.registry_mirrors = {"https://mirror.test/", "http://127.0.0.1:5001"}};
  CHECK(urls(o, "docker.io") == Urls{"https://mirror.test mirror", "http://127.0.0.1:5001 mirror any",
                                     "https://registry-1.docker.io"});
  CHECK(urls(o, "docker.io", {}, false) == Urls{"https://registry-1.docker.io"});
  CHECK(urls(o, "example.test") == Urls{"https://example.test"});
}

TEST_CASE("invalid mirrors and insecure registries are rejected") {
  for (const std::string bad : {"mirror.test", "ftp://mirror.test", "https://", "https://u:p@mirror.test",
                                "https://mirror.test/?a=b"})
    CHECK_FALSE(check_registry_options({.registry_mirrors = {bad}}));
  for (const std::string bad : {"http://old.test", "10.0.0.0/33", "x/8", ""})
    CHECK_FALSE(check_registry_options({.insecure_registries = {bad}}));
  CHECK(check_registry_options({.registry_mirrors = {"https://mirror.test:8080/path"},
                                .insecure_registries = {"a", "a:1", "10.0.0.0/8"}}));
}

}  // namespace panal
