// Records how one of a node's addresses was chosen, so that the node can choose it again after the host's
// addresses have changed. It is stored in identity.json.
#pragma once
#include <string>

namespace panal {

struct AddressSource {
  enum class Kind {
    kUnknown,    // Release 0.6.2 or an earlier one chose the address.
    kDetected,   // The user gave no address. `name` is the interface on which the node found it.
    kInterface,  // The user gave the interface `name`.
    kHostName,   // The user gave the host name `name`.
    kLiteral,    // The user gave an IP address of this host, which was on the interface `name`.
    kExternal,   // The IP address never belonged to this host. It is a wildcard, or a router forwards it.
  };
  Kind kind = Kind::kUnknown;
  std::string name = {};
  bool operator==(const AddressSource&) const = default;
};

struct AddressSources {
  AddressSource advertise, data_path, listen;
  bool operator==(const AddressSources&) const = default;
};

}  // namespace panal
