// Announces the addresses of a container's new interface with gratuitous ARP (RFC 5227) and unsolicited
// neighbor advertisements (RFC 4861). A neighbor would otherwise keep sending to the MAC address of an
// address's previous owner until its cache entry expires.
#pragma once
#include "io/event.h"
#include "io/network_plans.h"
#include "sys/loop/asio_loop.h"

namespace panal {

class AddressAnnouncer {
 public:
  AddressAnnouncer(AsioLoop& loop, Scope& scope) : loop_(loop), scope_(scope) {}
  // Sends the announcements in the background. They end early if the interface is removed.
  void announce(AttachPlan plan);
  void stop();

 private:
  Task<void> run(AttachPlan plan);

  AsioLoop& loop_;
  Scope& scope_;
  Event stopping_;
  bool is_stopped_ = false;
};

}  // namespace panal
