// Describes the sources and projects that the swarm follows, and their problems.
#pragma once
#include "git/host.h"
#include "model/doctor_report.h"
#include "model/git_status.h"

namespace panal::git {

// `report` shows whose containers were changed outside a deployment.
Result<GitStatus> read_status(const Host& host, const DoctorReport& report = {});
// It also names the commit in the problem of a deployment that has failed, which `report` must have already.
void check_sources(const Host& host, WallTime now, DoctorReport& report);

}  // namespace panal::git
