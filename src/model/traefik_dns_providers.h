// Translates the names that Traefik has for common DNS providers and their variables, which are those of its
// library lego, to the names of acme.sh.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "model/certificates.h"

namespace panal {

// If this variable is true, a record is created under its own name even if that is an alias.
constexpr const char* kIgnoreAliasesVariable = "LEGO_DISABLE_CNAME_SUPPORT";

// Returns the variables of Traefik's that Panal uses for the provider, or none if it has no translation.
std::vector<std::string> traefik_dns_variables(std::string_view provider);

struct AcmeShInput {
  std::string provider = {};  // as in dnsapi/dns_PROVIDER.sh
  std::map<std::string, std::string> variables = {};
  std::map<std::string, std::string> files = {};  // the contents, by the paths that the variables name
};
// Names that are not Traefik's stay as they are.
AcmeShInput translate_for_acme_sh(const DnsCredentials& credentials);

}  // namespace panal
