#include "model/traefik_facts.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("traefik facts: each fact has its released key") {
  const TraefikOptions stored = {{"import:version", "2"},
                                 {"incomplete", "true"},
                                 {"container:networks", "back,front"},
                                 {"container:engine", "a"},
                                 {"listen:web", "10.0.0.1:80,[::1]:80"},
                                 {"container:listener", "b"},
                                 {"host:nas", "192.0.2.5"},
                                 {"file:/Users", "ana:hash\n"}};
  const TraefikFacts facts{.has_version2 = true,
                           .is_incomplete = true,
                           .networks = {"back", "front"},
                           .engine = "a",
                           .listeners = {{"web", {"10.0.0.1:80", "[::1]:80"}}},
                           .listener_engine = "b",
                           .hosts = {{"nas", "192.0.2.5"}},
                           .password_files = {{"/Users", "ana:hash\n"}}};
  CHECK(read_traefik_facts(stored) == facts);
  TraefikOptions written;
  write_traefik_facts(facts, written);
  CHECK(written == stored);
  for (const auto& [key, value] : stored) CHECK(is_stored_traefik_fact(key));
  CHECK(!is_stored_traefik_fact("container:other"));
  write_traefik_facts({}, written);
  CHECK(written.empty());
}

TEST_CASE("traefik facts: a write keeps the other options as they are spelled") {
  const TraefikOptions stored = {
      {"import:version", "3"}, {"container:networks", "back, front,"}, {"entrypoints.web.address", ":80"}};
  TraefikOptions options = stored;
  TraefikFacts facts = read_traefik_facts(options);
  CHECK(facts.networks == std::vector<std::string>{"back", "front"});
  facts.other_engine = "id";
  write_traefik_facts(facts, options);
  CHECK(options.erase("container:other") == 1);
  CHECK(options == stored);
}

}  // namespace panal
