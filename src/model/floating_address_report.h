// The messages of /panal/floating-address, and of the survey with which a manager checks a new address.
#pragma once
#include <optional>
#include <vector>

#include "model/floating_address.h"
#include "model/workload_verdict.h"

namespace panal {

// In the other roles, AddressFacts::error names the device with which a holder conflicts, or what a standby
// node would not serve.
inline bool is_failure(AddressRole role) {
  return role == AddressRole::kNoKeepalived || role == AddressRole::kInUse || role == AddressRole::kFailed;
}

// The request is the address, and the response an AddressSurvey.
constexpr const char* kAddressSurveyMethod = "/panal.Node/SurveyAddress";

struct AddressSurvey {
  std::string subnet;                // empty if the node is not on the address's subnet
  std::string owner;                 // describes the device that has the address; empty if it is free
  std::vector<uint32_t> router_ids;  // of the VRRP routers on the subnet
  bool has_keepalived = false;
  std::optional<int> own_priority;  // what this node has advertised for the address; it is not transmitted
};

struct AddressRequest {
  std::string address;
};

struct AddressReport {
  std::string address;  // empty if the swarm has none
  WorkloadState state = WorkloadState::kStopped;
  std::string message;
  std::vector<std::string> holders, standby, down;  // the candidates' names
  std::vector<std::string> warnings;
};

template <class A>
void fields(A& a, AddressSurvey& survey) {
  a("Subnet", survey.subnet);
  a("Owner", survey.owner);
  a("RouterIDs", survey.router_ids);
  a("Keepalived", survey.has_keepalived);
}
template <class A>
void fields(A& a, AddressRequest& request) {
  a("Address", request.address);
}
template <class A>
void fields(A& a, AddressReport& report) {
  a("Address", report.address);
  a("State", report.state);
  a("Message", report.message);
  a("Holders", report.holders);
  a("Standby", report.standby);
  a("Down", report.down);
  a("Warnings", report.warnings);
}

}  // namespace panal
