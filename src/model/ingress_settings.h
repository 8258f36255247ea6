// The settings of the HTTP ingress, which `panal ingress acme`, `trust` and `traefik` change. A swarm keeps
// them in its cluster settings, and a node without a swarm in its database. They contain no secrets.
#pragma once
#include <string>
#include <vector>

namespace panal {

struct AcmeSettings {
  std::string directory = {};  // the URL of the CA's ACME directory; empty: ACME is off
  std::string email = {};      // the account's contact; may be empty
  std::string ca_bundle = {};  // in PEM, the roots for the directory's own TLS; empty: the system's
  // The service, or without a swarm the container, that changes DNS records. If it is set, all hosts use
  // DNS-01 instead of HTTP-01.
  std::string dns_job = {};

  bool is_enabled() const { return !directory.empty(); }
  bool operator==(const AcmeSettings&) const = default;
};

struct IngressSettings {
  // A user has changed the settings at least once. Only then do a swarm's settings replace those of its
  // nodes.
  bool is_configured = false;
  AcmeSettings acme = {};
  std::vector<std::string> trusted_ranges = {};  // CIDRs of the clients whose forwarding headers are kept
  bool traefik_labels = false;                   // Traefik's labels define routes, too
  bool operator==(const IngressSettings&) const = default;
};

}  // namespace panal
