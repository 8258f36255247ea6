// The check of `panal doctor` for shares that do not respond.
#pragma once
#include "io/shares.h"
#include "model/doctor_report.h"

namespace panal {

Problem unresponsive_share_problem(const UnresponsiveShare& share);

}  // namespace panal
