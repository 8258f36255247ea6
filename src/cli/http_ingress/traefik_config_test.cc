#include "cli/http_ingress/traefik_config.h"

#include <doctest/doctest.h>

namespace panal::cli {

TEST_CASE("traefik configuration: flags, variables, YAML and TOML give the same options") {
  const TraefikOptions expected = {{"entrypoints.web.address", ":80"},
                                   {"entrypoints.web.http.middlewares", "a@file,b@file"},
                                   {"entrypoints.web.http.tls.domains[0].main", "a.org"},
                                   {"providers.docker", "true"},
                                   {"providers.swarm.exposedbydefault", "false"}};
  const std::vector<std::string> flags = {"traefik",
                                          "--entryPoints.web.address=:8000",
                                          "--entryPoints.web.address",
                                          ":80",
                                          "--providers.docker",
                                          "--entrypoints.web.http.middlewares=a@file",
                                          "--entrypoints.web.http.middlewares=b@file",
                                          "--entrypoints.web.http.tls.domains[0].main=a.org",
                                          "--providers.swarm.exposedByDefault=false"};
  CHECK(parse_traefik_flags(flags) == expected);
  const std::vector<std::string> environment = {"PATH=/bin",
                                                "TRAEFIK_ENTRYPOINTS_WEB_ADDRESS=:80",
                                                "TRAEFIK_ENTRYPOINTS_WEB_HTTP_MIDDLEWARES=a@file,b@file",
                                                "TRAEFIK_ENTRYPOINTS_WEB_HTTP_TLS_DOMAINS_0_MAIN=a.org",
                                                "TRAEFIK_PROVIDERS_DOCKER=true",
                                                "TRAEFIK_PROVIDERS_SWARM_EXPOSEDBYDEFAULT=false",
                                                "DOMAIN=a.org"};
  CHECK(parse_traefik_environment(environment) == expected);

  const std::string yaml =
      "\xef\xbb\xbf# {{ .Comment }}\r\nentryPoints:\r\n  web:\r\n    address: ':80'\r\n    http:\r\n      "
      "middlewares: [a@file, b@file]\r\n"
      "      tls: {domains: [{main: '{{ env \"DOMAIN\" }}'}]}\r\nproviders:\r\n  docker: {}\r\n  swarm:\r\n  "
      "  exposedByDefault: false\r\n";
  CHECK(parse_traefik_file("traefik.yml", yaml, environment).value() == expected);
  const std::string toml =
      "[entryPoints.web]\r\naddress = ':80'\r\nhttp.middlewares = ['a@file', "
      "'b@file']\r\n[[entryPoints.web.http.tls.domains]]\r\n"
      "main = '{{env `DOMAIN`}}'\r\n[providers.docker]\r\n[providers.swarm]\r\nexposedByDefault = false\r\n";
  CHECK(parse_traefik_file("TRAEFIK.TOML", toml, environment).value() == expected);
}

TEST_CASE("traefik configuration: TOML keeps non-ASCII text and percent signs") {
  CHECK(parse_traefik_file("a.toml", "# é\n\"clé\" = 'Вход %41'\nb = \"é\\u00e9\"\n", {}).value() ==
        TraefikOptions{{"clé", "Вход %41"}, {"b", "éé"}});
  CHECK(parse_traefik_file("a.toml", "clé = 1", {}).error().message.starts_with("line 1"));
}

TEST_CASE("traefik configuration: an empty file has no options, and an invalid one names the cause") {
  for (const char* name : {"a.yml", "a.toml"})
    CHECK(parse_traefik_file(name, "# nothing\n", {}).value().empty());
  CHECK(parse_traefik_file("a.toml", "\n[a", {}).error().message.starts_with("line 2"));
  CHECK(parse_traefik_file("a.yml", "http:\n{{ range .X }}\n", {}).error().message.starts_with("line 2"));
  CHECK(parse_traefik_file("a.yml", "- a", {}).error().message.contains("mapping"));
  CHECK(parse_traefik_file("a.yml", std::string(kMaxTraefikFileBytes + 1, ' '), {})
            .error()
            .message.contains("1 MiB"));
}

TEST_CASE("traefik configuration: conditions need Traefik's variables, and a default rule stays a template") {
  const std::vector<std::string> environment = {"A=yes"};
  const std::string text =
      "{{ if eq (env `A`) `yes` }}\na: {{ env `B` | default `1` }}\n# {{ else }}\nb: 2\n{{ end }}";
  CHECK(parse_traefik_file("a.yml", text, environment).value() == TraefikOptions{{"a", "1"}});
  CHECK(parse_traefik_file("a.yml", "a:\n{{- range (splitList `e` (env `A`)) }}\n- {{ . }}\n{{- end }}",
                           environment)
            .value() == TraefikOptions{{"a", "y,s"}});
  CHECK(parse_traefik_file("a.yml", text, {}).error().message.contains("--from"));
  CHECK(parse_traefik_file("a.yml", "a: {{ uuidv4 }}", environment).error().message.contains("uuidv4"));
  CHECK(
      parse_traefik_file("a.yml", "defaultRule: >-\n  {{ .Name }}\nb: {{ env `A` }}", environment).value() ==
      TraefikOptions{{"defaultrule", "{{ .Name }}"}, {"b", "yes"}});
}

TEST_CASE("traefik configuration: no secret is stored") {
  const TraefikOptions stored =
      stored_traefik_options({{"certificatesresolvers.le.acme.eab.hmacencoded", "secret"},
                              {"providers.consul.token", "secret"},
                              {"http.middlewares.m.plugin.bouncer.key", "secret"},
                              {"http.middlewares.n.compress", "true"}});
  CHECK(stored == TraefikOptions{{"http.middlewares.m.plugin.bouncer", "true"},
                                 {"http.middlewares.n.compress", "true"}});
  CHECK(stored_traefik_options({{"http.services.s.loadbalancer.healthcheck.headers.token", "secret"},
                                {"http.services.s.loadbalancer.servers[0].url", "http://me:secret@nas/@a"},
                                {"http.serverstransports.t.certificates[0].keyfile", "secret"}}) ==
        TraefikOptions{{"http.services.s.loadbalancer.healthcheck", "true"},
                       {"http.services.s.loadbalancer.servers[0].url", "http://nas/@a"},
                       {"http.serverstransports.t.certificates", "true"}});
}

TEST_CASE("traefik configuration: acme.json has the certificates of all resolvers") {
  CHECK(parse_acme_storage("\n").value().empty());
  const auto certificates =
      parse_acme_storage(
          R"({"a": {"Certificates": null}, "b": {"Certificates": [{"certificate": "Y2hhaW4=", "key": "a2V5"}]}})")
          .value();
  REQUIRE(certificates.size() == 1);
  CHECK(certificates[0].chain + certificates[0].key == "chainkey");
  CHECK(!parse_acme_storage("{"));
}

}  // namespace panal::cli
