// The program's subcommands. Each returns an exit code.
#pragma once
#include <string>

namespace pipeline {

// Processes tasks until a stop is requested.
int run_worker();
// Succeeds if the worker in this container is sending heartbeats.
int check_health();
// Shows the queue and the workers, and refreshes the display unless `once` is set.
int run_monitor(bool once);

// Queues one task for each filter and prints the state of the queue.
int send_samples(const std::string& dir);
// Applies every filter to the pictures in `dir`, verifies the results, and writes them to `out_dir`.
int process_directory(const std::string& dir, const std::string& out_dir, int count);
// Processes ten pictures, and prints the time and each worker's share. Repeats the run with the Python
// workers if there are any.
int run_benchmark(const std::string& dir, const std::string& out_dir);

}  // namespace pipeline
