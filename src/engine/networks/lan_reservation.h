// An implementation of SwarmNetworking also implements this if the swarm can have a floating address.
#pragma once
#include <string>

namespace panal {

class LanReservation {
 public:
  virtual ~LanReservation() = default;
  // Returns the address that no container on a macvlan or ipvlan network may get, or an empty string.
  virtual std::string reserved_lan_address() const = 0;
};

}  // namespace panal
