#include "runtime/sockets/unix_port.hpp"

#include "runtime/sockets/byte_stream.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace dunlin::sockets {

namespace {

using local_protocol = asio::local::stream_protocol;

ec file_failure(int number) {
  return number == ENOSPC || number == EDQUOT ? ec::disk_full : ec::io_error;
}

class unix_port final : public stream_port, public std::enable_shared_from_this<unix_port> {
public:
  explicit unix_port(std::shared_ptr<io_threads> threads)
      : threads_{std::move(threads)}, acceptor_{threads_->executor_for_one()} {}
  unix_port(const unix_port&) = delete;
  ~unix_port() override {
    if (lock_ >= 0) ::close(lock_);
  }

  result<std::uint16_t> listen(const endpoint& where, bool,
                               std::function<void(stream_ptr)> handler) override {
    if (auto done = take_path(where.host); !done) return done.error();
    path_ = where.host;
    asio::co_spawn(
        acceptor_.get_executor(),
        [self = shared_from_this(), handler] { return self->accept_all(handler); }, asio::detached);
    return 0;
  }

  void stop_listening() override {
    if (path_.empty()) return;
    ::unlink(std::exchange(path_, {}).c_str());
    asio::post(acceptor_.get_executor(), [self = shared_from_this()] {
      boost::system::error_code ignored;
      self->acceptor_.close(ignored);
    });
  }

  asio::awaitable<result<stream_ptr>> dial(asio::any_io_executor, endpoint,
                                           std::chrono::milliseconds) override {
    co_return ec::unsupported;
  }

private:
  // The lock's file stays: who removed it could let two hold a lock each.
  result<void> take_path(const std::string& path) {
    const auto beside = path + ".new";
    if (beside.size() >= sizeof(sockaddr_un::sun_path)) return ec::invalid_argument;
    struct stat found {};
    for (const auto& name : {path, beside})
      if (::lstat(name.c_str(), &found) == 0 && !S_ISSOCK(found.st_mode)) return ec::already_exists;
    lock_ = ::open((path + ".lock").c_str(), O_RDONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (lock_ < 0) return file_failure(errno);
    if (::flock(lock_, LOCK_EX | LOCK_NB) != 0) return ec::unavailable;
    ::unlink(beside.c_str());
    boost::system::error_code error;
    acceptor_.open(local_protocol{}, error);
    if (!error) acceptor_.bind(beside, error);
    if (error) return file_failure(error.value());
    if (::chmod(beside.c_str(), 0660) != 0) return file_failure(errno);
    acceptor_.listen(asio::socket_base::max_listen_connections, error);
    if (error || ::rename(beside.c_str(), path.c_str()) != 0) return file_failure(errno);
    return {};
  }

  asio::awaitable<void> accept_all(std::function<void(stream_ptr)> handler) {
    asio::steady_timer pause{acceptor_.get_executor()};
    while (acceptor_.is_open()) {
      auto [error, accepted] = co_await acceptor_.async_accept(asio::as_tuple(asio::use_awaitable));
      // A byte_stream reads, writes and closes, which is the same on every kind of socket.
      tcp::socket socket{threads_->executor_for_one()};
      if (!error) socket.assign(tcp::v4(), accepted.release(), error);
      if (error) {  // out of descriptors: asking at once would spin
        pause.expires_after(std::chrono::milliseconds(50));
        co_await pause.async_wait(asio::as_tuple(asio::use_awaitable));
        continue;
      }
      auto made = std::make_shared<byte_stream>(std::move(socket), nullptr);
      threads_->track(made);
      handler(std::move(made));
    }
  }

  const std::shared_ptr<io_threads> threads_;
  local_protocol::acceptor acceptor_;
  std::string path_;
  int lock_ = -1;
};

}  // namespace

std::shared_ptr<stream_port> make_unix_port(std::shared_ptr<io_threads> threads) {
  return std::make_shared<unix_port>(std::move(threads));
}

}  // namespace dunlin::sockets
