// Changes the TXT records of DNS-01 challenges through the API of the user's DNS provider.
#pragma once
#include "ca/acme/dns_challenge.h"
#include "io/async_mutex.h"
#include "io/dns_script.h"

namespace panal::acme {

constexpr const char* kNoDnsCredentials =
    "this node lacks the DNS provider's credentials, which only managers have: use a service or a manager, "
    "or outside a swarm run panal ingress acme --dns-credentials";

struct DnsTestResult {
  bool has_record_appeared = false;
  std::vector<std::string> warnings = {};
};

class DnsProvider {
 public:
  struct Deps {
    Loop& loop;
    Entropy& entropy;
    NameServers& name_servers;
    DnsScriptRunner run_script;
    std::function<Task<DnsCredentials>()> credentials;  // empty if this node has none
    std::function<bool()> lacks_credentials;            // false on a manager, which may be catching up
  };
  explicit DnsProvider(Deps deps) : deps_(std::move(deps)) {}

  Task<bool> has_credentials();
  bool is_known_to_lack_credentials() const { return deps_.lacks_credentials(); }
  // The error is logged and shown to all users, so it has none of the script's output.
  Task<Result<>> run(DnsStep step, DnsRecord record);
  // Creates and removes a record for the host. Errors and warnings end with the script's redacted output.
  // It warns unless the name servers have the record within `timeout`. That is no error, because this node
  // may see another zone than the CA, and some providers take minutes. As in an order, neither is a failed
  // removal.
  Task<Result<DnsTestResult>> test(DnsCredentials credentials, std::string host, Duration timeout);

 private:
  Task<bool> wait_for_record(DnsRecord record, Duration timeout);
  Task<Result<>> change(DnsCredentials credentials, DnsStep step, DnsRecord record, std::string& output);

  Deps deps_;
  AsyncMutex mutex_;  // Some scripts read a whole zone and write it back.
};

}  // namespace panal::acme
