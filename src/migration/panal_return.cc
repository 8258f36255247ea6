#include "migration/panal_return.h"

#include "client/containers.h"
#include "migration/container_control.h"
#include "migration/docker_state.h"
#include "migration/docker_swarm.h"
#include "migration/expectations.h"
#include "migration/survey_reader.h"
#include "migration/volume_data.h"

namespace panal::migration {

bool can_return_to_panal(const Journal& journal) {
  return journal.panal_state && (journal.phase == Phase::kLeaving || journal.phase == Phase::kReturning) &&
         check_data_root(journal);
}

Result<> decide_return_to_panal(Journal& journal) {
  Journal next = journal;
  // Docker's containers may have written to its copies.
  if (journal.phase == Phase::kReturning) next.has_served = false;
  next.new_volumes.clear();
  TRYV(next.advance(Phase::kResuming));
  journal = std::move(next);
  return {};
}

static Result<> stop_docker_again(const Host& host, const Journal& journal) {
  TRYV(disable_docker());
  host.report("Stopping Docker");
  if (host.run({"docker-pid"})) {
    const client::Client docker = Host::connect(journal.docker_socket);
    // A dockerd that listens elsewhere stops its containers when it exits.
    const Inventory inventory = read_inventory(docker, Scope::kHost).value_or(Inventory{});
    TRYV(stop_containers(docker, active_containers(inventory)));
  }
  TRYV(host.run({"stop-docker-units"}));
  TRY(const auto bridges, list_generated_bridges());
  return stop_docker(host, journal, bridges, bridges);
}

static Result<> start_panal_again(const Host& host, const Journal& journal, Duration timeout) {
  const PanalState& state = *journal.panal_state;
  host.report("Starting Panal");
  TRYV(host.run({"enable-panal"}));
  const auto resumed = state.availability.empty() ? Result<>{} : resume_panal_swarm(host, state);
  TRY(const Inventory panal, read_inventory(host.panal(), Scope::kHost));
  JsonArray to_start, to_stop;
  for (const Json& container : panal.containers)
    if (state.running.contains(id_of(container)) != is_active(container))
      (is_active(container) ? to_stop : to_start).push_back(container);
  TRYV(stop_containers(host.panal(), to_stop));
  // A network of the swarm needs the managers, which start at the same time.
  const auto started = retry_until(journal.is_follower() ? timeout : 0s,
                                   [&] { return start_containers(host.panal(), to_start, timeout); });
  // One that has not started needs no pause.
  for (const std::string& id : state.paused) (void)host.panal().containers().pause(id);
  TRYV(host.start_units(journal.units));
  return resumed ? started : resumed;
}

Result<std::vector<std::string>> return_to_panal(const Host& host, Journal& journal, Duration timeout) {
  if (journal.phase != Phase::kResuming || !journal.panal_state)
    return fail(Code::kConflict, "this node is not returning to Panal");
  if (!journal.has_served) TRYV(stop_docker_again(host, journal));
  host.report("Moving the volumes");
  TRYV(VolumeMover(journal).move_to_panal_again());
  journal.has_served = true;
  TRYV(journal.save());

  // Even if Panal does not start, it has the data, and another rollback must be possible.
  const auto started = start_panal_again(host, journal, timeout);
  journal.panal_state.reset();
  TRYV(journal.advance(journal.is_follower() ? Phase::kFollowing : Phase::kMigrated));
  if (!started) return std::vector{started.error().message};
  std::vector<std::string> faults = await_services(host.panal(), journal.working_services, timeout);
  std::ranges::move(await_containers(host, host.panal(), journal.working_containers, timeout),
                    std::back_inserter(faults));
  return faults;
}

}  // namespace panal::migration
