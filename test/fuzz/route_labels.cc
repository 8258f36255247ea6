// Fuzzes the routing labels of the HTTP ingress and their rendering. Each line of the input is KEY=VALUE, and
// an empty line starts another source. The byte 1 stands for a line break inside a label. The keys "http.*",
// "tcp.*", "entrypoints.*", "listen:*", "import:*" and "host:*" of the first source are stored options of
// Traefik.
#include <algorithm>
#include <set>

#include "base/text.h"
#include "fuzz.h"
#include "swarm/http_ingress/haproxy_config.h"
#include "swarm/http_ingress/routes.h"

using namespace panal;

static std::vector<RouteSource> read_sources(std::string_view text) {
  std::vector<RouteSource> sources;
  for (std::string& line : split(text, '\n')) {
    if (sources.empty() || line.empty())
      sources.push_back({.id = std::to_string(sources.size()), .networks = {{"id", "front"}}});
    std::ranges::replace(line, '\1', '\n');
    const std::string key = line.substr(0, line.find('='));
    (key == "users" ? sources.back().secrets : sources.back().labels)[key] =
        line.substr(std::min(line.size(), key.size() + 1));
  }
  return sources;
}

// Label text reaches only the rules with conditions and the backends of routes, where nothing but the
// renderer's own template has a quote. The backends follow that for unrouted requests, which is the same
// for every input.
static void check_backends(const std::string& config) {
  const std::set<std::string> keywords = {"",
                                          "backend",
                                          "userlist",
                                          "user",
                                          "stick-table",
                                          "acl",
                                          "http-request",
                                          "http-response",
                                          "http-after-response",
                                          "compression",
                                          "filter",
                                          "server",
                                          "use-server",
                                          "mode",
                                          "no"};
  const auto is_plain = [](char c) { return c >= ' ' && c <= '~' && c != '#' && c != '"' && c != '$'; };
  const size_t unrouted_end = std::min(config.size(), config.find("\n\n", config.find("\nbackend ")));
  for (const std::string& line : split(config.substr(0, unrouted_end), '\n'))
    MUST(!line.starts_with("  acl rule") || (std::ranges::all_of(line, is_plain) && !line.contains('\'')));
  for (const std::string& line : split(config.substr(unrouted_end), '\n')) {
    MUST(keywords.contains(split(trim(line), ' ').front()));
    MUST(std::ranges::all_of(line, is_plain));
    MUST(!line.contains('\'') || line.contains(" '\\1' "));
  }
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  IngressSettings settings{.traefik_labels = true};
  const std::vector<RouteSource> sources = read_sources(as_text(data, size));
  for (const auto& [key, value] : sources.front().labels)
    if (key.starts_with("http.") || key.starts_with("host:") || key.starts_with("tcp.") ||
        key.starts_with("entrypoints.") || key.starts_with("listen:") || key.starts_with("import:"))
      settings.traefik_options[key] = value;
  const auto checked = check_routes(sources.front(), sources, settings);
  MUST(checked || !checked.error().message.empty());

  const std::vector<HttpRoute> routes = resolve_routes(sources, settings);
  std::set<std::string> ids;
  for (const HttpRoute& route : routes) MUST(ids.insert(route.id).second);
  const HaproxyOptions options{.directory = "/config"};
  for (const auto& [name, text] : render_haproxy(routes, {}, {}, options)) {
    if (name == kHaproxyConfigFile) {
      check_backends(text);
      continue;
    }
    if (name == kHaproxyLuaFile) continue;
    for (const std::string& line : split(text, '\n')) MUST(line.empty() || split(line, ' ').size() == 2);
  }
  return 0;
}
