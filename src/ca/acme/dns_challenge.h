// The two parts of a DNS-01 challenge that are outside the CA: the user's job that changes the TXT record,
// and the check whether the zone's name servers return it.
#pragma once
#include <functional>

#include "base/result.h"
#include "base/task.h"
#include "base/time.h"
#include "io/entropy.h"
#include "network/dns_client.h"

namespace panal::acme {

struct DnsRecord {
  std::string name;  // such as "_acme-challenge.example.org"
  std::string value;
};

// A wildcard has the same record as its domain.
std::string challenge_record_name(const std::string& host);

enum class DnsStep { kPresent, kCleanup };
// Returns ACME_STEP, ACME_NAME and ACME_VALUE appended to the job's own environment, which they override.
std::vector<std::string> dns_job_environment(std::vector<std::string> own, DnsStep step,
                                             const DnsRecord& record);

// The name of the copy of the user's service or container that runs a step. It is removed after a success,
// and otherwise stays for its logs until the next step.
constexpr const char* kDnsJobName = "panal-acme-dns";
// The copy has this label, with the name of the original. An object without it is never removed.
constexpr const char* kDnsJobLabel = "io.panal.acme-dns-job";
constexpr Duration kDnsJobTimeout = 5min;

class DnsJob {
 public:
  virtual ~DnsJob() = default;
  // Fails if there is no job of this name.
  virtual Result<> check_exists(const std::string& name) const = 0;
  // Runs a copy of the job `name` once, and fails unless it exits with 0 within kDnsJobTimeout. A step may
  // run twice, for example after a change of leader.
  virtual Task<Result<>> run(std::string name, DnsStep step, DnsRecord record) = 0;
};

// Asks name servers directly. A resolver would cache the record's absence and then hide it.
class NameServers {
 public:
  struct Deps {
    Entropy& entropy;
    // Sends a query to the servers in turn, and returns the first response.
    std::function<Task<Result<std::string>>(std::string query, std::vector<std::string> servers)> exchange;
    std::function<std::vector<std::string>()> resolvers;  // the addresses of the host's resolvers
  };
  explicit NameServers(Deps deps) : deps_(std::move(deps)) {}

  // Returns true if every name server of the record's zone that responds has the record, and at least one
  // does. It follows aliases, with which users delegate the challenge to another zone. If the resolver has a
  // private view of the zone, the servers that the parent zone names count, too.
  Task<bool> have_record(DnsRecord record);
  // Returns where to create the record `name`: at the end of its aliases, unless the first one comes from a
  // wildcard, which the new record overrides.
  Task<std::string> delegated_name(std::string name);

 private:
  using Addresses = std::vector<std::string>;
  Task<Result<std::vector<std::string>>> query(std::string name, uint16_t type, Addresses servers);
  Task<std::string> follow_aliases(std::string name);
  Task<std::vector<Addresses>> resolve_servers(std::vector<std::string> hosts, std::vector<DnsAnswer> glue);
  Task<std::vector<Addresses>> find_servers(std::string name);
  Task<std::vector<Addresses>> find_delegated_servers(std::string name);
  Task<bool> all_have_value(std::vector<Addresses> servers, std::string name, std::string value);
  Task<bool> have_value(std::string name, std::string value);

  Deps deps_;
};

}  // namespace panal::acme
