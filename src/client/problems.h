// The call that lists the problems of a node or a swarm without waiting for probes. It is a Panal extension,
// so Docker and releases before 0.9.0 fail it with kNotFound.
#pragma once
#include "client/client.h"
#include "model/doctor_report.h"

namespace panal::client {

// With kKeepCurrent, the daemon repeats its probes in the background, and a later call has their results.
enum class Probing { kNone, kKeepCurrent };
Result<DoctorReport> fetch_problems(const Client& client, Probing probing);

}  // namespace panal::client
