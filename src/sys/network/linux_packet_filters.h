// Implements PacketFilters with one nftables table for each filter. The tables rarely change, so each change
// replaces a whole one.
#pragma once
#include "io/packet_filters.h"
#include "sys/network/host_rules.h"

namespace panal {

class LinuxPacketFilters final : public PacketFilters {
 public:
  LinuxPacketFilters(AsioLoop& loop, HostRules& host_rules) : loop_(loop), host_rules_(host_rules) {}

  Task<Result<>> isolate_overlay(std::string sandbox, OverlayProxies proxies) override;
  Task<Result<>> set_local_ports(PortOwner owner, HostPortSet ports) override;

 private:
  AsioLoop& loop_;
  HostRules& host_rules_;
  std::map<PortOwner, HostPortSet> local_ports_;  // As programmed by this process.
};

}  // namespace panal
