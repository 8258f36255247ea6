// Decides on what a change of a user's routing labels does to the routes of others.
#pragma once
#include "access/rights.h"

namespace panal::access {

// `before` and `after` are the labels of one service, or those of its containers.
Result<> check_route_effects(const Rights& rights, const Labels& before, const Labels& after);

}  // namespace panal::access
