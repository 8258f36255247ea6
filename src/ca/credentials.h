// What a node needs for TLS with the other nodes and with an external CA, all in PEM.
#pragma once
#include <string>

namespace panal {

struct NodeCredentials {
  std::string certificate;
  std::string key;
  std::string ca_bundle;
};

}  // namespace panal
