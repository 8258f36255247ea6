#include "migration/node_link.h"

#include <future>

#include "base/terminal_text.h"
#include "base/text.h"
#include "client/process.h"

namespace panal::migration {

static constexpr size_t kMaxResponseBytes = 64 << 20;

void say(const std::string& text) { (void)write_all(STDOUT_FILENO, escape_control_characters(text) + "\n"); }

Result<std::unique_ptr<NodeLink>> NodeLink::open(const std::string& bin_dir,
                                                 std::vector<std::string> arguments) {
  TRY(auto input, make_pipe());
  TRY(auto output, make_pipe());
  arguments.insert(arguments.begin(), bin_dir + "/setup/migrate-connect");
  TRY(const pid_t pid, client::start_process({.argv = std::move(arguments),
                                              .stdin_fd = input.first.get(),
                                              .stdout_fd = output.second.get(),
                                              .stderr_fd = output.second.get()}));
  return std::unique_ptr<NodeLink>(new NodeLink(pid, std::move(input.second), std::move(output.first)));
}

NodeLink::NodeLink(pid_t pid, Fd input, Fd output)
    : pid_(pid), input_(std::move(input)), output_(std::move(output)) {
  heartbeat_ = std::thread([this] {
    std::unique_lock lock(mutex_);
    while (!closing_.wait_for(lock, std::chrono::seconds(1), [this] { return is_closing_; }))
      if (!write_all(input_.get(), "\n")) return;
  });
}

NodeLink::~NodeLink() {
  {
    const std::scoped_lock lock(mutex_);
    is_closing_ = true;
  }
  closing_.notify_one();
  heartbeat_.join();
  input_.reset();
  output_.reset();
  (void)client::wait_for_process(pid_);  // The calls have reported any failure.
}

Result<Json> NodeLink::read_response() {
  std::string other_output;  // from sudo, ssh or a login script
  for (size_t searched = 0;;) {
    const size_t end = buffer_.find('\n', searched);
    if (end == std::string::npos) {
      searched = buffer_.size();
      std::array<char, 65536> chunk;
      const ssize_t size = ::read(output_.get(), chunk.data(), chunk.size());
      if (size <= 0 || searched > kMaxResponseBytes) break;
      buffer_.append(chunk.data(), static_cast<size_t>(size));
      continue;
    }
    const std::string line(trim(std::string_view(buffer_).substr(0, end)));
    buffer_.erase(0, end + 1);
    searched = 0;
    const Json message = parse_json(line).value_or(nullptr);
    if (find_at(message, {"Error"})) return fail(Code::kInternal, string_at(message, {"Error"}));
    if (message.is_object() && message.get_object().contains("Result")) return message.at("Result");
    if (find_at(message, {"Progress"}))
      say((name.empty() ? "" : name + ": ") + string_at(message, {"Progress"}));
    else if (!line.empty())
      other_output = line.substr(line.starts_with("panal: ") ? 7 : 0, 1000);
  }
  return fail(Code::kUnavailable, other_output.empty() ? "the connection was lost" : other_output);
}

Result<Json> NodeLink::call(Step step, JsonObject arguments) {
  arguments["Step"] = name_of(step);
  {
    const std::scoped_lock lock(mutex_);
    (void)write_all(input_.get(), dump(arguments) + "\n");  // The output says why the agent is gone.
  }
  auto response = read_response();
  if (!response && !name.empty()) return fail(wrap(name, response.error()));
  return response;
}

Result<std::vector<Json>> call_all(std::span<const std::unique_ptr<NodeLink>> links, Step step,
                                   const std::function<JsonObject(const NodeLink&)>& arguments) {
  std::vector<std::future<Result<Json>>> calls;
  for (const auto& link : links)
    calls.push_back(std::async(
        std::launch::async, [&] { return link->call(step, arguments ? arguments(*link) : JsonObject{}); }));
  std::vector<Json> results;
  std::vector<std::string> errors;
  for (auto& call : calls) {
    if (auto result = call.get())
      results.push_back(std::move(*result));
    else
      errors.push_back(result.error().message);
  }
  if (!errors.empty()) return fail(Code::kInternal, join(errors, "\n"));
  return results;
}

}  // namespace panal::migration
