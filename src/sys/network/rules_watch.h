// The state with which LinuxNetwork watches the nftables tables of one namespace.
#pragma once
#include "sys/network/linux_network.h"

namespace panal {

struct LinuxNetwork::RulesWatch {
  RulesWatch(AsioLoop& loop, Fd socket, std::string ns, std::set<nft::TableName> t, Repair r)
      : fd(loop, std::move(socket)), ns_path(std::move(ns)), tables(std::move(t)), repair(std::move(r)) {}
  AsyncFd fd;
  std::string ns_path;
  std::set<nft::TableName> tables;
  Repair repair;
  int pending_loads = 0;  // Changes during the daemon's own loads are not damage.
};

}  // namespace panal
