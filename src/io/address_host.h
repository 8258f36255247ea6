// What the floating address needs from the host besides the container engine. sys/network implements it.
#pragma once
#include <optional>

#include "io/host_network.h"
#include "model/floating_address_report.h"

namespace panal {

// The label of a floating address ends with this, so that it is recognized without any stored state.
constexpr std::string_view kFloatingLabelSuffix = ":panal";

class AddressHost {
 public:
  virtual ~AddressHost() = default;
  // Returns the path of keepalived without symlinks, or an empty string if it is not installed.
  virtual std::string find_keepalived() = 0;
  // Returns the host's own address in the Ethernet subnet that contains `address`.
  virtual Result<std::optional<InterfaceAddress>> find_lan(const std::string& address) = 0;
  // Listens on that subnet for a little more than a second.
  virtual Task<Result<AddressSurvey>> survey(std::string address) = 0;
  virtual Task<void> open_firewall() = 0;
  // Returns the floating address that the host has now, or an empty string.
  virtual Result<std::string> held_address() = 0;
  // Drops the first packet of TCP connections to the address, until release() or for a few seconds.
  virtual Task<Result<>> defer_connections(std::string address) = 0;
  // Removes any floating address, and undoes open_firewall() and defer_connections().
  virtual Task<Result<>> release() = 0;
};

}  // namespace panal
