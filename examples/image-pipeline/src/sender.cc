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

constexpr size_t kLargestFile = 32u << 20;
constexpr size_t kTestPictures = 10;

std::vector<fs::path> photographs_in(const std::string& folder) {
  std::vector<fs::path> out;
  std::error_code error;
  fs::recursive_directory_iterator each(folder, fs::directory_options::skip_permission_denied, error);
  for (; !error && each != fs::recursive_directory_iterator(); each.increment(error)) {
    std::string ending = each->path().extension();
    std::ranges::transform(ending, ending.begin(), [](unsigned char c) { return std::tolower(c); });
    const bool is_picture = ending == ".jpg" || ending == ".jpeg" || ending == ".png";
    if (is_picture && each->is_regular_file(error) && each->file_size(error) < kLargestFile)
      out.push_back(each->path());
  }
  std::ranges::sort(out);
  return out;
}

std::string read(const fs::path& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

bool write(const fs::path& path, const std::string& bytes) {
  std::ofstream file(path, std::ios::binary);
  file << bytes;
  file.close();
  if (!file) std::fprintf(stderr, "cannot write %s\n", path.c_str());
  return static_cast<bool>(file);
}

// A task is words with blanks between them.
std::string plain(std::string name) {
  std::ranges::replace_if(name, [](unsigned char c) { return !std::isalnum(c); }, '-');
  return name;
}

std::string first_picture(const std::string& folder) {
  const std::vector<fs::path> all = photographs_in(folder);
  return all.empty() ? drawn_picture() : read(all[0]);
}

// "NAME@NODE" and how many were theirs.
using Shares = std::map<std::string, int>;

void print_shares(const Shares& shares) {
  for (const auto& [worker, count] : shares) std::printf("  %-28s %4d tasks\n", worker.c_str(), count);
}

size_t nodes_of(const Shares& shares) {
  std::map<std::string, int> nodes;
  for (const auto& [worker, count] : shares) nodes[worker.substr(worker.find('@') + 1)] += count;
  return nodes.size();
}

}  // namespace

int send_some(const std::string& folder) {
  Queue queue;
  const std::string picture = first_picture(folder);
  std::printf("sending %zu tasks:\n", filters().size());
  int number = 0;
  for (const std::string& filter : filters()) {
    const Task task{"demo", std::to_string(number) + "-" + filter, filter, "picture"};
    if (number == 0) queue.add_picture(task, picture);
    queue.add(task);
    std::printf("  %d. %s\n", ++number, filter.c_str());
  }
  const QueueState now = queue.state();
  std::printf("tasks: %lld queued, %lld running, %lld done, %lld failed\n", now.waiting, now.doing, now.done,
              now.failed);
  return 0;
}

int send_all(const std::string& folder, const std::string& out, int count) {
  std::vector<fs::path> files = photographs_in(folder);
  if (count > 0 && files.size() > static_cast<size_t>(count)) files.resize(static_cast<size_t>(count));
  if (files.empty()) {
    std::fprintf(stderr, "no JPEG or PNG files found in %s\n", folder.c_str());
    return 1;
  }
  fs::create_directories(out);
  std::vector<Picture> pictures;
  for (const fs::path& file : files) pictures.push_back({plain(file.stem()), file, "", filters()});
  const size_t wanted = pictures.size() * filters().size();
  std::printf("%zu pictures, %zu tasks\n", files.size(), wanted);
  std::fflush(stdout);

  Queue queue;
  const long long rescued = queue.state().rescued;
  Batch batch(queue, pictures);
  std::map<size_t, Size> sizes;
  Shares shares;
  size_t good = 0;
  size_t ended = 0;
  size_t shown = 0;
  const size_t missing = batch.run([&](const Ended& task) {
    const fs::path& file = files[task.picture];
    const std::string name = file.stem().string() + "-" + std::to_string(task.picture) + "-" + task.filter;
    std::string wrong = task.error;
    std::string result;
    if (wrong.empty()) {
      result = batch.take_result(task);
      if (!sizes.contains(task.picture)) sizes[task.picture] = size_of(read(file));
      wrong = result.empty() ? "missing" : fault_of(task.filter, sizes[task.picture], size_of(result));
    }
    if (wrong.empty() && !write(fs::path(out) / (name + ".jpg"), result))
      wrong = "failed to write the result";
    if (wrong.empty()) {
      ++good;
      ++shares[task.worker];
    } else {
      std::printf("  ERROR %s: %s\n", name.c_str(), wrong.c_str());
    }
    if (++ended * 10 / wanted != shown) {
      shown = ended * 10 / wanted;
      std::printf("  %zu of %zu\n", ended, wanted);
      std::fflush(stdout);
    }
  });
  if (missing) std::printf("  ERROR: %zu pictures or tasks produced no result\n", missing);
  print_shares(shares);
  std::printf(
      "%zu of %zu results correct (size and format verified), %zu nodes used, %lld tasks requeued from "
      "failed workers, %.2f s\n",
      good, wanted, nodes_of(shares), std::max(0LL, queue.state().rescued - rescued),
      batch.seconds().count());
  return good == wanted ? 0 : 1;
}

namespace {

// Ten tasks on one picture; the filters take turns.
struct Trial {
  size_t good = 0;
  double seconds = 0;
  Shares shares;
  std::map<std::string, std::string> files;
};

Trial try_out(Queue& queue, const std::string& picture) {
  std::vector<Picture> pictures;
  for (size_t i = 0; i < kTestPictures; ++i)
    pictures.push_back({"test", "", picture, {filters()[i % filters().size()]}});
  Batch batch(queue, pictures);
  std::vector<Ended> all;
  batch.run([&](const Ended& task) { all.push_back(task); });
  Trial out;
  out.seconds = batch.seconds().count();
  const Size before = size_of(picture);
  for (const Ended& task : all) {
    ++out.shares[task.worker];
    const std::string name = "test_" + std::to_string(task.picture) + ".jpg";
    const std::string result = task.error.empty() ? batch.take_result(task) : "";
    const std::string wrong =
        task.error.empty() ? fault_of(task.filter, before, size_of(result)) : task.error;
    if (wrong.empty()) {
      out.files[name] = result;
      ++out.good;
    } else {
      std::printf("  %s, %s: %s\n", name.c_str(), task.filter.c_str(), wrong.c_str());
    }
  }
  return out;
}

}  // namespace

int test_all(const std::string& folder, const std::string& out) {
  const std::string picture = first_picture(folder);
  Queue queue;
  const Trial trial = try_out(queue, picture);
  std::printf("%zu of %zu done, %zu failed, %.3f s\n", trial.good, kTestPictures, kTestPictures - trial.good,
              trial.seconds);
  std::error_code error;
  fs::create_directories(out, error);
  size_t written = 0;
  for (const auto& [name, bytes] : trial.files) {
    if (!write(fs::path(out) / name, bytes)) continue;
    ++written;
    std::printf("  %s (%.1f KB)\n", name.c_str(), static_cast<double>(bytes.size()) / 1024);
  }
  print_shares(trial.shares);
  if (Redis().number({"EXISTS", "python:workers"}) == 1) {
    Queue python("python:");
    const Trial other = try_out(python, picture);
    std::printf("Python with Pillow: %zu of %zu done, %.3f s\n", other.good, kTestPictures, other.seconds);
    print_shares(other.shares);
  }
  return trial.good == kTestPictures && written == kTestPictures ? 0 : 1;
}

}  // namespace pipeline
