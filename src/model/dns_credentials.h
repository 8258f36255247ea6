// Reads and checks the credentials of a DNS provider. No error quotes any part of them.
#pragma once
#include <map>
#include <string>

#include "base/result.h"
#include "model/certificates.h"

namespace panal {

constexpr size_t kMaxDnsCredentialsBytes = 16 << 10;
constexpr const char* kDnsCredentialsTooLarge = "the DNS credentials are larger than 16 KiB";

// Parses lines of the form NAME=VALUE, as in an environment file or a shell script, but expands nothing.
Result<std::map<std::string, std::string>> parse_dns_credentials(std::string_view file);
Result<> check_dns_credentials(const DnsCredentials& credentials);
// Returns a provider's output in printable ASCII, without the credentials and other words that look like
// keys.
std::string redact_dns_output(std::string output, const DnsCredentials& credentials);

}  // namespace panal
