#include "batch.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <fstream>

namespace pipeline {

using namespace std::chrono_literals;

constexpr size_t kMostBytes = 128 << 20;  // of pictures in Redis
constexpr size_t kFewPictures = 8;        // may be there however large they are, so that no worker is idle
constexpr auto kQuietTime = 3s;           // then what nobody has any more is looked for
constexpr auto kPatience = 180s;

static std::string bytes_of(const Picture& picture) {
  if (picture.path.empty()) return picture.bytes;
  std::ifstream file(picture.path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

Batch::Batch(Queue& queue, const std::vector<Picture>& pictures) : queue_(queue), pictures_(pictures) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  name_ = std::to_string(std::chrono::duration_cast<std::chrono::microseconds>(now).count()) + "-" +
          std::to_string(getpid());
}

Task Batch::task_of(size_t picture, const std::string& filter) const {
  const std::string number = std::to_string(picture);
  return {name_, pictures_[picture].name + "-" + number + "-" + filter, filter, number};
}

void Batch::upload(const Open& open) {
  const std::string bytes = bytes_of(pictures_[open.picture]);
  bytes_ += bytes.size() - bytes_of_[open.picture];
  bytes_of_[open.picture] = bytes.size();
  queue_.add_picture(open.task, bytes);
}

void Batch::send_more() {
  while (next_ < pictures_.size() && (tasks_of_.size() < kFewPictures || bytes_ < kMostBytes)) {
    const std::vector<std::string>& filters = pictures_[next_].filters;
    upload({next_, task_of(next_, filters[0])});
    tasks_of_[next_] = filters.size();
    if (begin_ == std::chrono::steady_clock::time_point()) begin_ = std::chrono::steady_clock::now();
    for (const std::string& filter : filters) {
      const Task task = task_of(next_, filter);
      open_[task.id] = {next_, task};
      queue_.add(task);
    }
    ++next_;
  }
}

// Redis writes its file once a second: the last second may be gone when it has been killed, or all, when it
// starts on another node.
void Batch::send_again_what_is_lost() {
  const QueueState now = queue_.state();
  const auto is_alive = [](const WorkerState& worker) { return worker.seconds_silent <= kSilentSeconds; };
  if (std::ranges::none_of(now.workers, is_alive)) {
    std::printf("  no workers are sending heartbeats; start them with `panal compose up -d worker`\n");
    std::fflush(stdout);
  }
  if (now.waiting > 0 || now.doing > 0) return;
  std::printf("  %zu tasks were lost and have been queued again\n", open_.size());
  std::fflush(stdout);
  for (const auto& [id, open] : open_) {
    if (!queue_.has_picture(open.task)) upload(open);
    queue_.add(open.task);
  }
}

size_t Batch::run(const std::function<void(const Ended&)>& tell) {
  auto last = std::chrono::steady_clock::now();
  auto looked = last;
  while (!stop_is_asked()) {
    send_more();
    if (open_.empty()) break;
    const auto done = queue_.next_done(name_);
    const auto now = std::chrono::steady_clock::now();
    if (!done) {
      if (now - last > kPatience) break;
      if (now - last > kQuietTime && now - looked > kQuietTime) {
        looked = now;
        send_again_what_is_lost();
      }
      continue;
    }
    last = now;
    const auto there = open_.find(done->id);
    if (there == open_.end()) continue;  // told already, and then sent again
    if (done->error == kPictureIsGone) {
      upload(there->second);
      queue_.add(there->second.task);
      continue;
    }
    const size_t picture = there->second.picture;
    end_ = now;
    tell({picture, there->second.task.filter, done->worker, done->error});
    if (--tasks_of_[picture] == 0) {
      queue_.remove_picture(there->second.task);
      bytes_ -= bytes_of_[picture];
      bytes_of_.erase(picture);
      tasks_of_.erase(picture);
    }
    open_.erase(there);
  }
  end_ = std::max(end_, begin_);  // nothing may have come
  return open_.size() + (pictures_.size() - next_);
}

std::string Batch::take_result(const Ended& ended) {
  return queue_.take_result(name_, task_of(ended.picture, ended.filter).id);
}

}  // namespace pipeline
