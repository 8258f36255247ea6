#include "api/doctor/doctor.h"

#include "api/doctor/problem_monitor.h"
#include "base/json.h"

namespace panal {

static Task<Result<>> handle_doctor(ProblemMonitor& monitor, Call& call) {
  const DoctorReport report = co_await monitor.diagnose();
  co_await call.http.reply(200, encode_json(report));
  co_return Result<>{};
}

static Task<Result<>> handle_problems(ProblemMonitor& monitor, Call& call) {
  if (call.request().flag("probe")) monitor.probe_if_due();
  co_await monitor.refresh_reports();
  const DoctorReport report = co_await monitor.list();
  co_await call.http.reply(200, encode_json(report));
  co_return Result<>{};
}

void add_doctor_routes(Api& api, ProblemMonitor& monitor) {
  api.route("GET", "/panal/doctor", [&monitor](Call& call) { return handle_doctor(monitor, call); });
  api.route("GET", "/panal/problems", [&monitor](Call& call) { return handle_problems(monitor, call); });
}

}  // namespace panal
