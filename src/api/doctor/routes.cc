// Handles the routes of problems and verdicts.
#include "api/cluster/common.h"
#include "monitor/problem_monitor.h"
#include "swarm/control/lookup.h"

namespace panal {

static Task<Result<>> handle_doctor(ApiDeps& deps, Call& call) {
  const DoctorReport report = co_await deps.problems->diagnose();
  co_return co_await call.reply(200, encode_json(report));
}

static Task<Result<>> handle_problems(ApiDeps& deps, Call& call) {
  if (call.request().flag("probe")) deps.problems->probe_if_due();
  co_await deps.problems->refresh_reports();
  const DoctorReport report = co_await deps.problems->list();
  co_return co_await call.reply(200, encode_json(report));
}

static Task<Result<>> handle_service_verdict(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRY(const Service* service, control::find_service(manager->store(), call.arg()));
  const FindingQuery query{.service_id = service->meta.id};
  WorkloadFindings findings;
  findings.source = WorkloadFindings::Source::kLeader;
  if (!is_job(service->spec.mode)) findings = co_await manager->findings().find(query);

  CO_TRY(const Service* current, control::find_service(manager->store(), query.service_id));
  const WorkloadVerdict verdict =
      judge_awaited_service(manager->store(), *current, findings, deps.loop.wall_now());
  co_return co_await call.reply(200, encode_json(verdict));
}

void add_doctor_routes(Api& api) {
  api.route("GET", "/panal/services/{}/verdict", {Access::kRead, Subject::kService}, handle_service_verdict);
  api.route("GET", "/panal/doctor", Access::kOverview, handle_doctor);
  api.route("GET", "/panal/problems", Access::kOverview, handle_problems);
}

}  // namespace panal
