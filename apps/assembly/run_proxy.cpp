#include "apps/assembly/run_proxy.hpp"

#include "runtime/crypto/hash.hpp"
#include "runtime/crypto/random.hpp"
#include "runtime/http/entry.hpp"
#include "runtime/http/stream_relay.hpp"
#include "runtime/scheduling/frugal_scheduler.hpp"
#include "runtime/sockets/socket_port.hpp"
#include "runtime/sockets/unix_port.hpp"

#include <fmt/format.h>
#include <boost/json.hpp>
#include <caf/actor_system_config.hpp>

#include <csignal>

namespace dunlin::assembly {

namespace {

constexpr std::size_t upstream_trips_max = 256;

/// Each host is believed under its own name.
class https_port final : public sockets::stream_port {
public:
  https_port(std::shared_ptr<sockets::io_threads> threads, std::string ca_file)
      : threads_{std::move(threads)}, ca_file_{std::move(ca_file)} {}

  result<std::uint16_t> listen(const sockets::endpoint&, bool,
                               std::function<void(sockets::stream_ptr)>) override {
    return ec::unsupported;
  }
  void stop_listening() override {}

  boost::asio::awaitable<result<sockets::stream_ptr>> dial(
      boost::asio::any_io_executor on, sockets::endpoint where,
      std::chrono::milliseconds within) override {
    auto& port = ports_[where.host];
    if (!port) {
      const auto tls = sockets::client_context(where.host, ca_file_);
      if (!tls) co_return tls.error();
      port = std::make_unique<sockets::socket_port>(threads_, nullptr, *tls);
    }
    co_return co_await port->dial(std::move(on), std::move(where), within);
  }

private:
  std::shared_ptr<sockets::io_threads> threads_;
  std::string ca_file_;
  std::map<std::string, std::unique_ptr<sockets::socket_port>> ports_;
};

http::rendered render_proxy_error(const http::refusal& why, const std::string&) {
  return {
      {{"Content-Type", "application/json"}},
      boost::json::serialize(boost::json::object{{"code", why.code}, {"message", why.message}})};
}

std::string socket_trouble(const std::string& path, ec why) {
  const auto reason = why == ec::unavailable      ? "another proxy listens there"
                      : why == ec::already_exists ? "a file of that name exists and is not a socket"
                      : why == ec::invalid_argument ? "the path is too long for a socket"
                      : why == ec::disk_full        ? "its file system is full"
                                             : "its folder is not there, or may not be written";
  return fmt::format("cannot listen at {}: {}", path, reason);
}

http::acceptor asking_for(const std::string& token, http::acceptor inside) {
  return [wanted = crypto::sha256::of("Bearer " + token), inside](http::exchange_ptr exchange) {
    const auto* given = exchange->request().find("Authorization");
    if (given && crypto::constant_time_equal(crypto::sha256::of(*given), wanted))
      return inside(std::move(exchange));
    auto said =
        render_proxy_error({401, "AccessDenied", "Send the proxy's token as a bearer token."}, {});
    http::answer_whole(exchange, 401, std::move(said.headers),
                       std::make_shared<const std::string>(std::move(said.body)));
  };
}

/// The listeners of a proxy.
class proxy_entries {
public:
  proxy_entries(std::shared_ptr<sockets::io_threads> threads, metrics& counts)
      : threads_{std::move(threads)}, counts_{counts} {}

  std::string open(const proxy_doors& doors, const http::acceptor& requests) {
    if (!doors.socket.empty())
      if (const auto done = add({doors.socket}, sockets::make_unix_port(threads_), requests); !done)
        return socket_trouble(doors.socket, done.error());
    if (!doors.listen) return {};
    result<sockets::tls_context> tls = sockets::tls_context{};
    if (!doors.certificate.empty()) tls = sockets::server_context(doors.certificate, doors.key);
    if (!tls)
      return fmt::format("{} and {} are not a certificate and its key", doors.certificate,
                         doors.key);
    const auto done = add({doors.listen->host, doors.listen->port},
                          std::make_shared<sockets::socket_port>(threads_, *tls, nullptr),
                          asking_for(doors.token, requests));
    return done ? ""
                : fmt::format("cannot listen at {}: {}", doors.listen->text(),
                              to_string(done.error()));
  }

  void drain() {
    for (const auto& one : all_)
      one->begin_drain();
    for (const auto& one : all_)
      one->drain(5);
  }

private:
  result<void> add(sockets::endpoint at, std::shared_ptr<sockets::stream_port> port,
                   http::acceptor requests) {
    http::server_options options;
    options.listen = std::move(at);
    options.wildcard = true;
    options.render_error = render_proxy_error;
    all_.push_back(http::make_entry(options, {std::move(port), nullptr}, random_, counts_));
    return all_.back()->serve(std::move(requests));
  }

  std::shared_ptr<sockets::io_threads> threads_;
  metrics& counts_;
  crypto::system_random random_;
  std::vector<std::unique_ptr<http::stream_entry>> all_;
};

}  // namespace

int run_proxy(metadata_proxy_options options, const proxy_doors& doors,
              const std::function<void(const std::string&)>& tell) {
  sigset_t endings{};
  sigemptyset(&endings);
  sigaddset(&endings, SIGINT);
  sigaddset(&endings, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &endings, nullptr);
  std::signal(SIGPIPE, SIG_IGN);
  if (options.entrance.secure && !sockets::client_context(options.entrance.at.host, doors.ca_file))
    return tell(doors.ca_file + " holds no certificates of CAs"), 1;
  const auto threads = std::make_shared<sockets::io_threads>(1);
  std::shared_ptr<sockets::stream_port> port;
  if (options.entrance.secure)
    port = std::make_shared<https_port>(threads, doors.ca_file);
  else
    port = std::make_shared<sockets::socket_port>(threads, nullptr, nullptr);
  options.upstream = http::make_relay(port, threads->executor_for_one(), upstream_trips_max);
  options.clock = std::make_shared<crypto::system_wall_clock>();
  const auto counts = options.counts = std::make_shared<metrics>();
  caf::actor_system_config config;
  scheduling::use_frugal_scheduler(config, 1);
  caf::actor_system system{config};
  const auto proxy = spawn_metadata_proxy(system, std::move(options));
  proxy_entries entries{threads, *counts};
  const auto trouble = entries.open(doors, [proxy](http::exchange_ptr exchange) {
    caf::anon_send(proxy, proxy_request{std::move(exchange)});
  });
  tell(trouble);
  int which = 0;
  if (trouble.empty()) sigwait(&endings, &which);
  entries.drain();
  // It keeps nothing: destructors have nothing to add but time.
  std::_Exit(trouble.empty() ? 0 : 1);
}

}  // namespace dunlin::assembly
