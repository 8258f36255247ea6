#include "client/problems.h"

namespace panal::client {

Result<DoctorReport> fetch_problems(const Client& client, Probing probing) {
  TRY(const Json response,
      client.get(probing == Probing::kNone ? "/panal/problems" : "/panal/problems?probe=1"));
  return from_json<DoctorReport>(response);
}

}  // namespace panal::client
