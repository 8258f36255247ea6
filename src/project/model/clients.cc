#include "project/model/clients.h"

#include <algorithm>

#include "compose/plan/labels.h"
#include "project/model/requests.h"

namespace panal::project {

// Returns the longest runs of the characters that a host name can have.
static std::vector<std::string> split_words(std::string text) {
  const auto is_separator = [](unsigned char c) {
    return !std::isalnum(c) && !std::string_view("_.-").contains(static_cast<char>(c));
  };
  std::ranges::replace_if(text, is_separator, ' ');
  return split(lower(text), ' ');
}

static bool is_image_of(std::initializer_list<std::string_view> programs, const std::string& reference) {
  const std::string name = split(reference, '@').front();
  return std::ranges::count(programs, split(name.substr(name.rfind('/') + 1), ':').front()) > 0;
}

bool is_memory_database_image(const std::string& reference) {
  return is_image_of({"redis", "valkey", "keydb"}, reference);
}

bool is_database_image(const std::string& reference) {
  return is_memory_database_image(reference) ||
         is_image_of({"postgres", "postgresql", "postgis", "pgvector", "pgvecto-rs", "timescaledb", "mysql",
                      "mariadb", "mongo", "mongodb", "couchdb", "clickhouse-server", "influxdb"},
                     reference);
}

std::map<std::string, std::set<std::string>> find_named_services(const Release& release) {
  std::multimap<std::string, std::string> hosts;  // the services, by their host names
  std::map<std::string, Json> requests;
  for (const ResolvedService& service : release.services) {
    const Json& request = requests[service.name] = parse_request(service.request);
    std::set names = {service.name, service.container_name, string_at(request, {"Hostname"})};
    for (const auto& [network, endpoint] : object_at(request, {"NetworkingConfig", "EndpointsConfig"}))
      for (const std::string& alias : strings_at(endpoint, {"Aliases"})) names.insert(alias);
    for (const std::string& name : names)
      if (!name.empty()) hosts.emplace(lower(name), service.name);
  }

  std::map<std::string, std::set<std::string>> named;
  for (const auto& [name, request] : requests) {
    std::set<std::string>& others = named[name];
    for (const compose::Dependency& dependency :
         compose::parse_depends_on_label(string_at(request, {"Labels", compose::label::kDependsOn})))
      if (requests.contains(dependency.service)) others.insert(dependency.service);
    // A database server's variables have the application's name as that of a database or a user.
    if (is_database_image(string_at(request, {"Image"}))) continue;
    std::string text = join(strings_at(request, {"Cmd"}), " ");
    for (const std::string& variable : strings_at(request, {"Env"}))
      text += " " + variable.substr(variable.find('=') + 1);
    for (const std::string& word : split_words(std::move(text)))
      for (auto [host, end] = hosts.equal_range(word); host != end; ++host) others.insert(host->second);
    others.erase(name);
  }
  for (auto& [name, others] : named)
    for (const std::string& other : std::set(others))
      if (is_image_of({"pgbouncer", "pgpool", "pgcat", "proxysql", "maxscale"},
                      string_at(requests.at(other), {"Image"}))) {
        others.merge(std::set(named.at(other)));
        others.erase(name);
      }
  return named;
}

}  // namespace panal::project
