// The input of `panal-unpack dns-script`, which changes a TXT record with one of acme.sh's provider scripts.
#pragma once
#include <functional>

#include "io/stream.h"
#include "model/certificates.h"

namespace panal {

struct DnsScriptJob {
  DnsCredentials credentials = {};
  std::string name = {}, value = {};  // of the record
  bool is_removal = false;
};

template <class A>
void fields(A& a, DnsScriptJob& job) {
  a("Provider", job.credentials.provider);
  a("Variables", job.credentials.variables);
  a("Name", job.name);
  a("Value", job.value);
  a("Removal", job.is_removal);
}

// `output` receives the script's messages, which may contain secrets. An error never does.
using DnsScriptRunner = std::function<Task<Result<>>(const DnsScriptJob& job, Sink output)>;

}  // namespace panal
