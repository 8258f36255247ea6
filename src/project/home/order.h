// Carries out one order of the leader at a project's home. Repeating an order changes nothing.
#pragma once
#include "model/home_messages.h"
#include "project/machine/engine.h"

namespace panal::project {

struct Order : stacks::HomeOrder {
  std::vector<std::string> stopped =
      {};  // the IDs of the containers that a person has stopped, from the daemon
};

// An undo sets `data`, also if it fails afterwards.
Result<> carry_out_order(const Machine& machine, const Order& order, DataOutcome& data);

template <class A>
void fields(A& a, Order& order) {
  stacks::fields(a, order);
  a("Stopped", order.stopped);
}

}  // namespace panal::project
