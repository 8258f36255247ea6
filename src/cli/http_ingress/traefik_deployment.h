// Finds the service or the container that runs Traefik, and reads its files through the API.
#pragma once
#include "cli/http_ingress/traefik_firewall.h"
#include "client/client.h"
#include "client/container_types.h"

namespace panal::cli {

class TraefikFinder {
 public:
  explicit TraefikFinder(const client::Client& client) : client_(client) {}

  // Lists the services and the standalone containers. Call this first.
  Result<> load();
  // Asks `runs_traefik` about those with another image whose command or ports could be Traefik's.
  void identify_custom_images(const std::function<bool(const std::string& name)>& runs_traefik);
  // Returns the names of those that run Traefik. If any of them publishes port 80 or 443, it omits the
  // others.
  std::vector<std::string> candidates() const;
  // Returns the names of the others that publish port 80 or 443, except the ingress.
  std::vector<std::string> other_web_servers() const;
  Result<TraefikDeployment> describe(const std::string& name) const;
  const std::vector<TraefikWorkload>& workloads() const { return workloads_; }
  const client::Client& client() const { return client_; }

  // Returns nullopt if the path does not exist. A relative path starts at the working directory.
  Result<std::optional<std::string>> read_file(const TraefikDeployment& traefik,
                                               const std::string& path) const;
  // Returns the paths of all files below a directory.
  Result<std::vector<std::string>> list_files(const TraefikDeployment& traefik,
                                              const std::string& directory) const;
  // Lists the rules of this machine, and fails with the reason if those are not Traefik's or not readable.
  Result<FirewallListing> read_firewall(const TraefikDeployment& traefik) const;

 private:
  Result<> add_container(const client::ContainerSummary& summary);
  // Skips the networks "host" and "none".
  Result<> add_endpoint(TraefikEndpoint endpoint, TraefikDeployment& traefik) const;
  // Skips a network that is no bridge or is internal. `addresses` may be empty.
  Result<> add_bridge(const std::string& network, std::vector<std::string> addresses,
                      TraefikDeployment& traefik) const;
  Result<> describe_networks(const Json& container, TraefikDeployment& traefik) const;
  Result<> describe_service(TraefikDeployment& traefik) const;
  Result<> describe_container(TraefikDeployment& traefik) const;
  // Follows a symlink at `path`, and replaces `path` with its target.
  Result<std::map<std::string, std::string>> download(const TraefikDeployment& traefik,
                                                      std::string& path) const;

  const client::Client& client_;
  std::vector<TraefikWorkload> workloads_;
  std::string engine_;
  bool has_other_nodes_ = false;
};

}  // namespace panal::cli
