// A DNS job is the user's service or container that sets or removes the TXT record of an ACME DNS-01
// challenge. A service does so for the swarm's hosts, and a container for those of standalone containers.
// Each step runs in a copy, so the user's own service or container is never changed or started.
#pragma once
#include "ca/acme/dns_challenge.h"
#include "engine/containers/containers.h"
#include "node/swarm_node.h"

namespace panal {

class ServiceDnsJob final : public acme::DnsJob {
 public:
  ServiceDnsJob(Loop& loop, Entropy& entropy, SwarmNode& swarm)
      : loop_(loop), entropy_(entropy), swarm_(swarm) {}

  Result<> check_exists(const std::string& name) const override;
  Task<Result<>> run(std::string name, acme::DnsStep step, acme::DnsRecord record) override;

 private:
  Task<Result<>> remove_copy(ManagerPtr manager);
  Task<Result<>> wait_for_completion(ManagerPtr manager, std::string service_id);

  Loop& loop_;
  Entropy& entropy_;
  SwarmNode& swarm_;
};

class ContainerDnsJob final : public acme::DnsJob {
 public:
  ContainerDnsJob(Loop& loop, Containers& containers) : loop_(loop), containers_(containers) {}

  Result<> check_exists(const std::string& name) const override;
  Task<Result<>> run(std::string name, acme::DnsStep step, acme::DnsRecord record) override;

 private:
  Task<Result<>> remove_copy();
  Task<Result<>> run_to_completion(LivePtr copy);

  Loop& loop_;
  Containers& containers_;
};

}  // namespace panal
