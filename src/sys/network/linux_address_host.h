// Implements AddressHost with rtnetlink, a packet socket and nftables. It has no state.
#pragma once
#include "io/address_host.h"
#include "sys/firewall/host_firewall.h"

namespace panal {

class LinuxAddressHost final : public AddressHost {
 public:
  LinuxAddressHost(AsioLoop& loop, firewall::HostFirewall& firewall) : loop_(loop), firewall_(firewall) {}

  std::string find_keepalived() override;
  Result<std::optional<InterfaceAddress>> find_lan(const std::string& address) override;
  Task<Result<AddressSurvey>> survey(std::string address) override;
  Task<void> open_firewall() override;
  Result<std::string> held_address() override;
  Task<Result<>> defer_connections(std::string address) override;
  Task<Result<>> release() override;

 private:
  AsioLoop& loop_;
  firewall::HostFirewall& firewall_;
};

// Removes what a killed keepalived or an interrupted handover has left in the kernel. It blocks.
Result<> remove_floating_addresses();

}  // namespace panal
