// The users of the API and what they are granted. docs/reference/users.md describes the roles.
#pragma once
#include <set>

#include "model/container_json.h"
#include "model/enum_names.h"

namespace panal {

enum class UserRole { kRead, kDeploy, kAdmin };
inline constexpr auto kUserRoles = std::to_array<std::string_view>({"read", "deploy", "admin"});
inline std::string_view name_of(UserRole role) { return kUserRoles[static_cast<size_t>(role)]; }
inline bool from_name(std::string_view name, UserRole& out) { return find_enum(kUserRoles, name, out); }

constexpr size_t kMaxUsers = 256;
constexpr size_t kMaxGrants = 64;  // of each kind, for one user

struct UserGrants {
  std::set<std::string> stacks;
  std::set<std::string> hosts;  // "shop.example.org" or "*.example.org"
  std::set<std::string> ports;  // "8080" or "8000-8099"
  std::set<std::string> networks;
  std::set<std::string> images;  // repositories; a final "*" stands for any rest
  std::set<std::string> binds;   // directories
  bool operator==(const UserGrants&) const = default;
};

// Each kind of grant has the name of its flag, and a key in JSON.
struct GrantKind {
  std::string_view flag, key;
  std::set<std::string> UserGrants::* values;
};
inline constexpr GrantKind kGrantKinds[] = {
    {"stack", "Stacks", &UserGrants::stacks}, {"host", "Hosts", &UserGrants::hosts},
    {"port", "Ports", &UserGrants::ports},    {"network", "Networks", &UserGrants::networks},
    {"image", "Images", &UserGrants::images}, {"bind", "Binds", &UserGrants::binds}};

struct ApiUser {
  std::string name = {};
  UserRole role = UserRole::kRead;
  UserGrants grants = {};
  // The random organization in the user's only valid certificate. Empty: the user has none.
  std::string certificate_id = {};
  WallTime created = {}, expires = {};
  std::vector<std::string> server_names = {};  // under which this user's context reaches the managers
  bool operator==(const ApiUser&) const = default;
};
template <class A>
void fields(A& a, ApiUser& user) {
  a("Name", user.name);
  a("Role", user.role);
  for (const GrantKind& kind : kGrantKinds) {
    std::set<std::string>& values = user.grants.*kind.values;
    std::vector<std::string> list(values.begin(), values.end());
    a(kind.key, list);
    if (A::kReading) values = {list.begin(), list.end()};
  }
  a.opt("CertificateID", user.certificate_id);
  optional_time_field(a, "Created", user.created);
  optional_time_field(a, "Expires", user.expires);
  a.opt("ServerNames", user.server_names);
}

// The users of a swarm, or of a daemon in no swarm. store/user_objects.h stores them.
struct UserDocument {
  static constexpr const char* kObjectId = "users";
  std::map<std::string, ApiUser> users;  // by name
  // The CA that signs the certificates of the users and of the managers' listeners, as PEM.
  std::string ca_certificate, ca_key;

  const ApiUser* find(const std::string& name) const {
    const auto found = users.find(name);
    return found == users.end() ? nullptr : &found->second;
  }
};
template <class A>
void fields(A& a, UserDocument& document) {
  a("Users", document.users);
  a.opt("CACertificate", document.ca_certificate);
  a.opt("CAKey", document.ca_key);
}

}  // namespace panal
