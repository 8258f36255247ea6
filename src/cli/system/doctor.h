// The parts of `panal doctor` that explain why a daemon gives no report.
#pragma once
#include "cli/command/session.h"
#include "model/doctor_report.h"

namespace panal::cli {

// Checks that a local daemon responds within a timeout; a remote one is not checked.
Result<> ping_local_daemon(const Session& session);
// Returns the report of `panal doctor`. If `reachable` is an error, the report is about that error.
Result<DoctorReport> fetch_doctor_report(Session& session, const Result<>& reachable);

}  // namespace panal::cli
