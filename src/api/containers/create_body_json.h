// The body of POST /containers/create, and the rules that depend on the client's API version. Include this
// header only in .cc files.
#pragma once
#include "model/container_json.h"

namespace panal {

struct NetworkingConfig {
  std::map<std::string, std::optional<Endpoint>> endpoints;
};
template <class A>
void fields(A& a, NetworkingConfig& n) {
  a("EndpointsConfig", n.endpoints);
}
struct CreateBody {
  ContainerConfig config;
  HostConfig host;
  NetworkingConfig networking;
  std::string mac_address;
};
template <class A>
void fields(A& a, CreateBody& b) {
  fields(a, b.config);
  a("HostConfig", b.host);
  a("NetworkingConfig", b.networking);
  a("MacAddress", b.mac_address);
}

// Moves the container-wide MAC address, which clients before API 1.44 send, to the endpoint of the primary
// network. Before API 1.44, it also discards the endpoint's own address. From API 1.52 on, a container-wide
// address is an error.
Result<> migrate_mac_address(const CreateBody& body, int minor, std::map<std::string, Endpoint>& endpoints);
// Removes limits that Docker accepts on Linux without applying them. Returns a warning for each.
std::vector<std::string> discard_unused_limits(Json& body, int minor);
// Adds a warning that names the ports with an empty list of bindings, which API 1.52 deprecated.
void warn_about_empty_port_bindings(const CreateBody& body, std::vector<std::string>& warnings);
// Applies the defaults of API version 1.`minor`, and drops or rejects the options that it does not have.
Result<> apply_api_version(CreateBody& body, int minor, bool cgroup_v2);
// Rejects a mount that has the options of another mount type, from API 1.42 on.
Result<> check_mount_options(const Json& body, int minor);

}  // namespace panal
