// Decides what an undo does with each checkpoint of its deployment. It never rewinds a write that someone may
// have been promised. The first row that applies decides:
//
//   Since the checkpoint                               The upgraded services  The data
//   -------------------------------------------------  ---------------------  -------------
//   No new image has run                               return                 is untouched
//   An upgraded client has worked                      stay                   stays
//   A client may have served, or a database is left    return                 stays
//   out, or the copies cannot return
//   Otherwise                                          return                 returns first
#pragma once
#include "project/home/data_steps.h"
#include "project/home/order.h"

namespace panal::project {

// Returns the data where the table says so, and gives the snapshot the new release of the services that stay.
// `newer` is the release that has failed. Returns whether the home has changed.
Result<bool> undo_data(const Machine& machine, const Store& store, const Order& order, const HomeState& home,
                       const HomeRelease& newer, Snapshot& snapshot, DataOutcome& outcome);

}  // namespace panal::project
