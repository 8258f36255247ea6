#include "cli/compose/swarm/turn.h"

#include <fmt/core.h>

#include "base/terminal_text.h"
#include "cli/compose/swarm/polling.h"

namespace panal::compose {

// Well below the time for which the leader keeps a turn.
static constexpr Duration kCertainTurn = 10s;

Result<> check_is_not_cancelled(const DeployOptions& options) {
  return options.is_cancelled() ? fail(Code::kCancelled, "interrupted; nothing was changed") : Result<>{};
}

Result<> Turn::join() {
  TRYV(check_is_not_cancelled(options_));
  TRY(place_, api_.join_queue());
  if (place_ || options_.timeout == 0s) return {};
  return fail(Code::kUnsupported, "the daemon is not Panal, and does not support --timeout");
}

Result<bool> Turn::renew() {
  if (!place_ || std::chrono::steady_clock::now() - started_ < kCertainTurn) return true;
  const auto place = read_despite_outage([this] { return api_.find_place(place_->id); }, options_);
  if (place) return true;
  if (place.error().code != Code::kNotFound) return fail(place.error());
  TRYV(join());
  return place_ && place_->ahead == 0 && place_->predecessor == predecessor_;
}

void Turn::withdraw() {
  // If this fails, the leader drops the place once its turn has passed.
  if (place_) (void)api_.leave_queue(place_->id);
  place_.reset();
}

void Turn::report_wait(const client::QueuePlace& place) const {
  options_.report(escape_control_characters(
      fmt::format("Waiting for the deployment that {} started at {}.{}",
                  place.first_user.empty() ? "another client" : "user " + place.first_user,
                  rfc3339(std::chrono::floor<std::chrono::seconds>(place.first_since)),
                  place.may_cancel ? " To end it, run: panal stack cancel " + stack_ : "")));
}

Result<> Turn::wait() {
  TRYV(join());
  if (!place_) return {};
  for (uint64_t reported = 0; place_->ahead > 0;) {
    if (std::exchange(reported, place_->ahead) != place_->ahead) report_wait(*place_);
    const auto place = read_despite_outage([this] { return api_.find_place(place_->id); }, options_);
    TRYV(check_is_not_cancelled(options_));
    if (!place)
      return fail(wrap("nothing was changed, because the place in the queue was lost", place.error()));
    place_ = *place;
  }
  predecessor_ = place_->predecessor;
  started_ = std::chrono::steady_clock::now();
  return {};
}

}  // namespace panal::compose
