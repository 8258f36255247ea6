#include "batch.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <fstream>

namespace pipeline {

using namespace std::chrono_literals;

constexpr size_t kMaxUploadedBytes = 128 << 20;  // total size of the pictures in Redis
// This many pictures may exceed the size limit, so that no worker is idle.
constexpr size_t kMinUploadedPictures = 8;
constexpr auto kLostTaskCheckInterval = 3s;  // time without a result
constexpr auto kResultTimeout = 180s;

static std::string read_picture(const Picture& picture) {
  if (picture.path.empty()) return picture.bytes;
  std::ifstream file(picture.path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

Batch::Batch(Queue& queue, const std::vector<Picture>& pictures) : queue_(queue), pictures_(pictures) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  name_ = std::to_string(std::chrono::duration_cast<std::chrono::microseconds>(now).count()) + "-" +
          std::to_string(getpid());
}

Task Batch::make_task(size_t picture, const std::string& filter) const {
  const std::string number = std::to_string(picture);
  return {name_, pictures_[picture].name + "-" + number + "-" + filter, filter, number};
}

void Batch::upload(const PendingTask& pending) {
  const std::string bytes = read_picture(pictures_[pending.picture]);
  uploaded_bytes_ += bytes.size() - bytes_per_picture_[pending.picture];
  bytes_per_picture_[pending.picture] = bytes.size();
  queue_.add_picture(pending.task, bytes);
}

void Batch::enqueue_more() {
  while (next_picture_ < pictures_.size() &&
         (pending_per_picture_.size() < kMinUploadedPictures || uploaded_bytes_ < kMaxUploadedBytes)) {
    const std::vector<std::string>& filters = pictures_[next_picture_].filters;
    upload({next_picture_, make_task(next_picture_, filters[0])});
    pending_per_picture_[next_picture_] = filters.size();
    if (begin_ == std::chrono::steady_clock::time_point()) begin_ = std::chrono::steady_clock::now();
    for (const std::string& filter : filters) {
      const Task task = make_task(next_picture_, filter);
      pending_[task.id] = {next_picture_, task};
      queue_.add(task);
    }
    ++next_picture_;
  }
}

// Redis syncs its file once a second, so a crash can lose the last second of tasks. If Redis restarts on
// another node, it loses all of them.
void Batch::requeue_lost_tasks() {
  const QueueState state = queue_.state();
  const auto is_alive = [](const WorkerState& worker) {
    return worker.seconds_since_heartbeat <= kHeartbeatTimeoutSeconds;
  };
  if (std::ranges::none_of(state.workers, is_alive)) {
    std::printf("  no workers are sending heartbeats; start them with `panal compose up -d worker`\n");
    std::fflush(stdout);
  }
  if (state.queued > 0 || state.running > 0) return;
  std::printf("  %zu tasks were lost and have been queued again\n", pending_.size());
  std::fflush(stdout);
  for (const auto& [id, pending] : pending_) {
    if (!queue_.has_picture(pending.task)) upload(pending);
    queue_.add(pending.task);
  }
}

size_t Batch::run(const std::function<void(const TaskOutcome&)>& on_outcome) {
  auto last_result = std::chrono::steady_clock::now();
  auto last_check = last_result;
  while (!is_stop_requested()) {
    enqueue_more();
    if (pending_.empty()) break;
    const auto completion = queue_.next_completion(name_);
    const auto now = std::chrono::steady_clock::now();
    if (!completion) {
      if (now - last_result > kResultTimeout) break;
      if (now - last_result > kLostTaskCheckInterval && now - last_check > kLostTaskCheckInterval) {
        last_check = now;
        requeue_lost_tasks();
      }
      continue;
    }
    last_result = now;
    const auto found = pending_.find(completion->id);
    if (found == pending_.end()) continue;  // a duplicate of a requeued task
    if (completion->error == kPictureMissing) {
      upload(found->second);
      queue_.add(found->second.task);
      continue;
    }
    const size_t picture = found->second.picture;
    end_ = now;
    on_outcome({picture, found->second.task.filter, completion->worker, completion->error});
    if (--pending_per_picture_[picture] == 0) {
      queue_.remove_picture(found->second.task);
      uploaded_bytes_ -= bytes_per_picture_[picture];
      bytes_per_picture_.erase(picture);
      pending_per_picture_.erase(picture);
    }
    pending_.erase(found);
  }
  end_ = std::max(end_, begin_);  // There may have been no result.
  return pending_.size() + (pictures_.size() - next_picture_);
}

std::string Batch::take_result(const TaskOutcome& outcome) {
  return queue_.take_result(name_, make_task(outcome.picture, outcome.filter).id);
}

}  // namespace pipeline
