#include "daemon/last_runs.h"

#include "api/containers/view.h"
#include "base/fd.h"
#include "base/log.h"
#include "base/path.h"
#include "container/compose_labels.h"

namespace panal {

LastRuns::LastRuns(Loop& loop, Containers& containers, const std::string& data_root)
    : loop_(loop), projects_dir_(data_root + "/project-state") {
  containers.before_removal = std::bind_front(&LastRuns::record, this);
}

static std::optional<WallTime> read_recorded_start(const std::string& path) {
  const auto run = parse_json(read_file(path).value_or(""));
  if (!run) return std::nullopt;
  boost::system::error_code error;
  const Json* started = run->find_pointer("/State/StartedAt", error);
  if (!started || !started->is_string()) return std::nullopt;
  return parse_rfc3339(started->get_string());
}

Task<void> LastRuns::record(LivePtr live) {
  const Container& c = live->record;
  const std::string project = compose_label(c, "project"), service = compose_label(c, "service");
  if (!is_compose_service(c) || c.state.started_at == WallTime{}) co_return;
  // Unlike a project's name, that of a service may begin with punctuation.
  if (!is_valid_name(project, 1) || !is_valid_name("s" + service)) co_return;

  const auto write = [project_dir = projects_dir_ + "/" + project, service, run = dump(container_last_run(c)),
                      started = c.state.started_at, now = loop_.wall_now()]() -> Result<> {
    if (!exists(project_dir)) return {};
    const std::string path = project_dir + "/last-run/" + service + ".json";
    // Containers are removed in any order. A start in the future was recorded with a wrong clock.
    if (const auto other = read_recorded_start(path); other && started < *other && *other <= now) return {};
    TRYV(make_dirs(project_dir + "/last-run"));
    return write_file_atomic(path, run);
  };
  const auto lock = co_await mutex_.lock(loop_);
  // The removal continues after a failure, because it may be what frees a full disk.
  if (const auto written = co_await blocking(loop_, write); !written)
    log::warn("failed to record the last run of a service",
              {{"container", c.id}, {"error", written.error().message}});
}

}  // namespace panal
