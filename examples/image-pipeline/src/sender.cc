// The `send` and `test` commands, which submit tasks and verify their results.
#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <map>

#include "batch.h"
#include "commands.h"
#include "filters.h"

namespace pipeline {
namespace {

namespace fs = std::filesystem;

constexpr size_t kMaxFileBytes = 32u << 20;
constexpr size_t kTestPictures = 10;

std::vector<fs::path> list_pictures(const std::string& dir) {
  std::vector<fs::path> out;
  std::error_code error;
  fs::recursive_directory_iterator entry(dir, fs::directory_options::skip_permission_denied, error);
  for (; !error && entry != fs::recursive_directory_iterator(); entry.increment(error)) {
    std::string extension = entry->path().extension();
    std::ranges::transform(extension, extension.begin(), [](unsigned char c) { return std::tolower(c); });
    const bool is_picture = extension == ".jpg" || extension == ".jpeg" || extension == ".png";
    if (is_picture && entry->is_regular_file(error) && entry->file_size(error) < kMaxFileBytes)
      out.push_back(entry->path());
  }
  std::ranges::sort(out);
  return out;
}

std::string read_file(const fs::path& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

bool write_file(const fs::path& path, const std::string& bytes) {
  std::ofstream file(path, std::ios::binary);
  file << bytes;
  file.close();
  if (!file) std::fprintf(stderr, "cannot write %s\n", path.c_str());
  return static_cast<bool>(file);
}

// Task fields are separated by spaces, so a name must not contain any.
std::string sanitize_name(std::string name) {
  std::ranges::replace_if(name, [](unsigned char c) { return !std::isalnum(c); }, '-');
  return name;
}

std::string first_picture(const std::string& dir) {
  const std::vector<fs::path> files = list_pictures(dir);
  return files.empty() ? generate_picture() : read_file(files[0]);
}

// The number of completed tasks, keyed by "NAME@NODE".
using TasksPerWorker = std::map<std::string, int>;

void print_tasks_per_worker(const TasksPerWorker& per_worker) {
  for (const auto& [worker, count] : per_worker) std::printf("  %-28s %4d tasks\n", worker.c_str(), count);
}

size_t count_nodes(const TasksPerWorker& per_worker) {
  std::map<std::string, int> nodes;
  for (const auto& [worker, count] : per_worker) nodes[worker.substr(worker.find('@') + 1)] += count;
  return nodes.size();
}

}  // namespace

int send_samples(const std::string& dir) {
  Queue queue;
  const std::string picture = first_picture(dir);
  std::printf("sending %zu tasks:\n", filters().size());
  int number = 0;
  for (const std::string& filter : filters()) {
    const Task task{"demo", std::to_string(number) + "-" + filter, filter, "picture"};
    if (number == 0) queue.add_picture(task, picture);
    queue.add(task);
    std::printf("  %d. %s\n", ++number, filter.c_str());
  }
  const QueueState state = queue.state();
  std::printf("tasks: %lld queued, %lld running, %lld done, %lld failed\n", state.queued, state.running,
              state.done, state.failed);
  return 0;
}

int process_directory(const std::string& dir, const std::string& out_dir, int count) {
  std::vector<fs::path> files = list_pictures(dir);
  if (count > 0 && files.size() > static_cast<size_t>(count)) files.resize(static_cast<size_t>(count));
  if (files.empty()) {
    std::fprintf(stderr, "no JPEG or PNG files found in %s\n", dir.c_str());
    return 1;
  }
  fs::create_directories(out_dir);
  std::vector<Picture> pictures;
  pictures.reserve(files.size());
  for (const fs::path& file : files) pictures.push_back({sanitize_name(file.stem()), file, "", filters()});
  const size_t expected = pictures.size() * filters().size();
  std::printf("%zu pictures, %zu tasks\n", files.size(), expected);
  std::fflush(stdout);

  Queue queue;
  const long long requeued_before = queue.state().requeued;
  Batch batch(queue, pictures);
  std::map<size_t, Size> sizes;
  TasksPerWorker per_worker;
  size_t correct = 0;
  size_t finished = 0;
  size_t last_decile = 0;
  const size_t missing = batch.run([&](const TaskOutcome& task) {
    const fs::path& file = files[task.picture];
    const std::string name = file.stem().string() + "-" + std::to_string(task.picture) + "-" + task.filter;
    std::string problem = task.error;
    std::string result;
    if (problem.empty()) {
      result = batch.take_result(task);
      if (!sizes.contains(task.picture)) sizes[task.picture] = read_size(read_file(file));
      problem =
          result.empty() ? "missing" : verify_result(task.filter, sizes[task.picture], read_size(result));
    }
    if (problem.empty() && !write_file(fs::path(out_dir) / (name + ".jpg"), result))
      problem = "failed to write the result";
    if (problem.empty()) {
      ++correct;
      ++per_worker[task.worker];
    } else {
      std::printf("  ERROR %s: %s\n", name.c_str(), problem.c_str());
    }
    if (++finished * 10 / expected != last_decile) {
      last_decile = finished * 10 / expected;
      std::printf("  %zu of %zu\n", finished, expected);
      std::fflush(stdout);
    }
  });
  if (missing) std::printf("  ERROR: %zu pictures or tasks produced no result\n", missing);
  print_tasks_per_worker(per_worker);
  std::printf(
      "%zu of %zu results correct (size and format verified), %zu nodes used, %lld tasks requeued from "
      "failed workers, %.2f s\n",
      correct, expected, count_nodes(per_worker), std::max(0LL, queue.state().requeued - requeued_before),
      batch.seconds().count());
  return correct == expected ? 0 : 1;
}

namespace {

// The result of ten tasks on one picture, cycling through the filters.
struct Trial {
  size_t correct = 0;
  double seconds = 0;
  TasksPerWorker per_worker;
  std::map<std::string, std::string> files;
};

Trial run_trial(Queue& queue, const std::string& picture) {
  std::vector<Picture> pictures;
  pictures.reserve(kTestPictures);
  for (size_t i = 0; i < kTestPictures; ++i)
    pictures.push_back({"test", "", picture, {filters()[i % filters().size()]}});
  Batch batch(queue, pictures);
  std::vector<TaskOutcome> outcomes;
  batch.run([&](const TaskOutcome& task) { outcomes.push_back(task); });
  Trial out;
  out.seconds = batch.seconds().count();
  const Size before = read_size(picture);
  for (const TaskOutcome& task : outcomes) {
    ++out.per_worker[task.worker];
    const std::string name = "test_" + std::to_string(task.picture) + ".jpg";
    const std::string result = task.error.empty() ? batch.take_result(task) : "";
    const std::string problem =
        task.error.empty() ? verify_result(task.filter, before, read_size(result)) : task.error;
    if (problem.empty()) {
      out.files[name] = result;
      ++out.correct;
    } else {
      std::printf("  %s, %s: %s\n", name.c_str(), task.filter.c_str(), problem.c_str());
    }
  }
  return out;
}

}  // namespace

int run_benchmark(const std::string& dir, const std::string& out_dir) {
  const std::string picture = first_picture(dir);
  Queue queue;
  const Trial trial = run_trial(queue, picture);
  std::printf("%zu of %zu done, %zu failed, %.3f s\n", trial.correct, kTestPictures,
              kTestPictures - trial.correct, trial.seconds);
  std::error_code error;
  fs::create_directories(out_dir, error);
  size_t written = 0;
  for (const auto& [name, bytes] : trial.files) {
    if (!write_file(fs::path(out_dir) / name, bytes)) continue;
    ++written;
    std::printf("  %s (%.1f KB)\n", name.c_str(), static_cast<double>(bytes.size()) / 1024);
  }
  print_tasks_per_worker(trial.per_worker);
  if (Redis().number({"EXISTS", "python:workers"}) == 1) {
    Queue python("python:");
    const Trial python_trial = run_trial(python, picture);
    std::printf("Python with Pillow: %zu of %zu done, %.3f s\n", python_trial.correct, kTestPictures,
                python_trial.seconds);
    print_tasks_per_worker(python_trial.per_worker);
  }
  return trial.correct == kTestPictures && written == kTestPictures ? 0 : 1;
}

}  // namespace pipeline
