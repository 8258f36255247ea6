// The specs that services no longer have, but that still run or can return. The leader's rollbacks have no
// author, and an admin cannot know what a user has written meanwhile, so these are guarded like current ones.
#pragma once
#include <functional>

#include "access/rights.h"

namespace panal::access {

struct EarlierSpec {
  ServiceSpec spec;
  std::string description;  // such as "shop_agent after a rollback to revision 3"
};

using SpecFilter =
    std::function<bool(const std::string& service, const Labels& labels, const TaskSpec& task)>;

// Searches the histories and deployments of all stacks, the previous specs of services, and the tasks that
// have not ended.
std::vector<EarlierSpec> find_earlier_specs(const Store& store, const SpecFilter& filter);
// Fails if a program in a task of this spec could reach more than the user.
Result<> check_earlier_spec(const Rights& rights, ServiceSpec spec);

}  // namespace panal::access
