// Renders labels with seeded mutations, and checks the result with the real `haproxy -c`, which opens no
// socket. Set PANAL_HAPROXY to check with another version.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstdio>

#include "base/fd.h"
#include "base/text.h"
#include "swarm/http_ingress/haproxy_config.h"
#include "swarm/http_ingress/routes.h"
#include "swarm/testing/seeded_entropy_test.h"

namespace panal {
namespace {

std::string haproxy_program() {
  const char* program = std::getenv("PANAL_HAPROXY");
  return program ? program : "/usr/sbin/haproxy";
}

// "NAME" stands for the source's name.
std::map<std::string, std::string> valid_labels() {
  const std::string middleware = "traefik.http.middlewares.";
  return {
      {"panal.ingress", "NAME.org,*.NAME.org port=80 allow=10.0.0.0/8,fd00::/8 auth=users tls=acme"},
      {"panal.ingress.api", "NAME.org/a+p$i/v1.0 strip=yes protocol=h2c"},
      {"panal.ingress.nas", "nas.NAME.net server=NAME.lan port=5001 protocol=https"},
      {"panal.ingress.www", "www.NAME.net redirect=NAME.org"},
      {"panal.ingress.sso",
       "sso.NAME.net forward-auth=http://NAME:9091/a?b=%20 auth-headers=Remote-User sticky=yes rate=5/m "
       "hsts=365d cors=https://a.org header.X-A=a%20b prefix=/p protocol=https"},
      {"traefik.enable", "true"},
      {"traefik.http.routers.c.rule",
       R"(HostRegexp(`^[a-z]+\.NAME\.io$`) && !(PathPrefix(`/x`) || ClientIP(`10.0.0.0/8`)) && Method(`GET`) && Header(`X-A`, `b c`))"},
      {"traefik.http.routers.c.middlewares", "h,i,j,k,l,m,f"},
      {middleware + "l.stripPrefixRegex.regex", "/v[0-9]+,/(a|b)/"},
      {middleware + "m.ipAllowList.sourceRange", "10.0.0.0/8"},
      {middleware + "m.ipAllowList.ipStrategy.depth", "1"},
      {middleware + "h.headers.accessControlAllowOriginList", "https://a.org,*"},
      {middleware + "h.headers.contentSecurityPolicy", "default-src 'self'"},
      {middleware + "i.replacePathRegex.regex", "^/a/(.*)"},
      {middleware + "i.replacePathRegex.replacement", "/b/$1"},
      {middleware + "j.basicauth.users", "bo:$apr1$H6uskkkW$IgXLP6ewTrSuBkTrqE8wj/"},
      {middleware + "k.buffering.maxRequestBodyBytes", "1000"},
      {"traefik.http.routers.r.rule",
       "Host(`t.NAME.net`) && (PathPrefix(`/x`) || Path(`/y`)) || Path(`/NAME`)"},
      {"traefik.http.routers.r.middlewares", "a,b,c,d,e,f,g,g"},
      {middleware + "a.redirectscheme.scheme", "https"},
      {middleware + "b.redirectregex.regex", R"(^https?://(?:www\.)?([a-z0-9.-]+)/old/(.*)$)"},
      {middleware + "b.redirectregex.replacement", "https://${1}/new%20/${2}"},
      {middleware + "c.stripprefix.prefixes", "/x,/y"},
      {middleware + "d.addprefix.prefix", "/app"},
      {middleware + "e.headers.customrequestheaders.X-In", "text"},
      {middleware + "e.headers.customresponseheaders.X-Out", "max-age=1; a=\"b\""},
      {middleware + "f.basicauth.users", "ana:$1$salt$qJH7.N4xYta3aEG/dfqo/0"},
      {middleware + "f.basicauth.realm", "Staff only"},
      {middleware + "g.compress", "true"},
  };
}

std::string mutate(std::string text, test::SeededEntropy& random) {
  static const std::vector<std::string> kSyntax = split(
      "\n  injected yes\n~\r~ ~\t~#~'~\"~\\~\\x0a~$~${PATH}~%~%[env(PATH)]~%ci~{~}~ if ~ unless TRUE~-m~--~"
      "(~)~[~]~[^~|~*~+~?~^~-~.~,~:~@~!~=~`~/~\xc3\xb1~\xff~a~9",
      '~');
  for (uint64_t count = 1 + random.below(3); count > 0; --count) {
    const std::string piece = random.chance(10) ? random.bytes(1) : kSyntax[random.below(kSyntax.size())];
    if (random.chance(10)) text.clear();
    text.replace(random.below(text.size() + 1), random.below(2), piece);
  }
  return text;
}

RouteSource mutated_source(const std::string& name, test::SeededEntropy& random) {
  RouteSource source{.id = mutate(name, random) + name, .name = name, .networks = {{"n", "n"}}};
  source.secrets["users"] = "bo:$1$salt$qJH7.N4xYta3aEG/dfqo/0";
  const auto labels = valid_labels();
  const uint64_t chosen = random.below(labels.size() + 2);
  if (chosen == labels.size()) source.secrets["users"] = mutate(source.secrets["users"], random);
  for (uint64_t i = 0; const auto& [key, pattern] : labels) {
    std::string value = pattern;
    while (value.contains("NAME")) value.replace(value.find("NAME"), 4, name);
    const bool is_chosen = i++ == chosen;
    const bool is_key = is_chosen && random.chance(15);
    source.labels[is_key ? mutate(key, random) : key] = is_chosen && !is_key ? mutate(value, random) : value;
  }
  return source;
}

// Returns HAProxy's complaints, or an empty string.
std::string check_with_haproxy(const std::vector<HttpRoute>& routes, HaproxyOptions options) {
  char name[] = "/tmp/panal-haproxy-XXXXXX";
  options.directory = ::mkdtemp(name);
  RouteServers servers;
  for (const HttpRoute& route : routes)
    servers[route.id] = {{"a", "10.0.0.2", 80}, {"b", "fd00::2", 80, route.protocol}};
  // This host has no key, so it is removed from the list below. It only enables the HTTP-01 response.
  const ServedCertificate certificate{.host = "a.org", .acme_thumbprint = "print"};
  auto files = render_haproxy(routes, servers, std::array{certificate}, options);
  files[kHaproxyCertificateList].clear();
  for (const auto& [file, text] : files) {
    CHECK(!text.contains("\n  injected"));
    REQUIRE(write_file(options.directory + "/" + file, text));
  }

  const std::string command =
      haproxy_program() + " -c -f " + options.directory + "/" + kHaproxyConfigFile + " 2>&1";
  FILE* pipe = ::popen(command.c_str(), "r");  // NOLINT(cert-env33-c): the test controls the whole command
  REQUIRE(pipe != nullptr);
  const std::string output = read_all(::fileno(pipe)).value_or("");
  const bool is_valid = ::pclose(pipe) == 0;
  CHECK(remove_tree(options.directory));
  return is_valid ? "" : "failed: " + output;
}

}  // namespace

TEST_CASE("haproxy accepts the configuration of any labels" * doctest::skip(!exists(haproxy_program()))) {
  CHECK(check_with_haproxy({}, {}) == "");
  for (uint64_t seed = 1; seed <= test::seed_count(2); ++seed) {
    CAPTURE(seed);
    test::SeededEntropy random(seed);
    std::vector<RouteSource> sources;
    sources.reserve(100);
    for (int i = 0; i < 100; ++i) sources.push_back(mutated_source("s" + std::to_string(i), random));
    const auto routes = resolve_routes(sources, {.traefik_labels = true});
    // Most routes must be valid, or their rules would not be rendered.
    CHECK(std::ranges::count(routes, "", &HttpRoute::error) > std::ssize(routes) / 2);
    HaproxyOptions options{.listens_on_ipv6 = true, .writes_access_log = true};
    if (seed % 2 == 0) options.proxy_protocol_ranges = options.trusted_ranges = {"192.0.2.0/24", "fd00::/8"};
    CHECK(check_with_haproxy(routes, options) == "");
  }
}

}  // namespace panal
