// Finds the service or the container that runs Traefik, and reads its files through the API.
#pragma once
#include "client/client.h"
#include "client/container_types.h"

namespace panal::cli {

struct TraefikDeployment {
  std::string name = {}, image = {};
  std::string container_id = {};  // empty for a service without a container
  std::vector<std::string> command = {}, environment = {};
  std::string working_dir = {};
  std::map<std::string, std::string> labels = {};
  // By TCP port of the container: the host's "ADDRESS:PORT", whose address is empty for all of them.
  std::multimap<std::string, std::string> published = {};
  bool is_on_host_network = false;

  // Returns the host's "ADDRESS:PORT" if the container's port is published, but not on all addresses.
  std::optional<std::string> private_address(const std::string& port) const;
};

// What the labels of all services and containers say.
struct TraefikUsers {
  std::vector<std::string> password_files;
  std::vector<std::string> with_tcp_or_udp;  // by name
};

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
  TraefikUsers users() const;

  // Returns nullopt if the path does not exist. A relative path starts at the working directory.
  Result<std::optional<std::string>> read_file(const TraefikDeployment& traefik,
                                               const std::string& path) const;
  // Returns the paths of all files below a directory.
  Result<std::vector<std::string>> list_files(const TraefikDeployment& traefik,
                                              const std::string& directory) const;

 private:
  struct Workload {
    std::string name, image;
    std::map<std::string, std::string> labels;
    bool is_service = false, has_web_port = false;
    std::string command = {};
    bool is_traefik = false;
  };
  Result<> describe_service(TraefikDeployment& traefik) const;
  Result<> describe_container(TraefikDeployment& traefik) const;
  // Follows a symlink at `path`, and replaces `path` with its target.
  Result<std::map<std::string, std::string>> download(const TraefikDeployment& traefik,
                                                      std::string& path) const;

  const client::Client& client_;
  std::vector<Workload> workloads_;
};

}  // namespace panal::cli
