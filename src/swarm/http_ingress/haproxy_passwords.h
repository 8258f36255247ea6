// Renders the rules that check passwords. HAProxy computes hashes on its event loop, so the rules remember
// the credentials that they have seen, and limit the time that wrong ones may take. This code does no I/O.
#pragma once
#include "swarm/http_ingress/haproxy_text.h"
#include "swarm/http_ingress/route.h"

namespace panal {

class PasswordWriter {
 public:
  // `client` is the expression for the client's address.
  explicit PasswordWriter(std::string client) : client_(std::move(client)) {}

  void add_rules(const middleware::BasicAuth& auth, HaproxyLines& rules);
  // Returns the sections that all rules share, or an empty string.
  std::string shared_sections() const;

 private:
  using Users = std::map<std::string, std::string>;
  std::string add_userlist(const Users& users);

  std::string client_;
  // By name. Routes with the same users share a userlist, because HAProxy computes a hash for each user when
  // it starts.
  std::map<std::string, Users> userlists_;
};

}  // namespace panal
