// Kafka through librdkafka, which keeps connections and threads of its own. A message is taken when
// all in-sync replicas have it.
#include "runtime/outlets/session.hpp"

#include <librdkafka/rdkafka.h>

#include <bit>
#include <utility>

namespace dunlin::outlets {
namespace {

std::map<std::string, std::string> kafka_properties(const session_setup& with) {
  const auto& target = with.target;
  std::map<std::string, std::string> all{
      {"bootstrap.servers", target.at.text()},
      {"client.id", "dunlin"},
      {"acks", "all"},
      {"linger.ms", "1"},
      {"socket.nagle.disable", "true"},
      {"reconnect.backoff.max.ms", "2000"},
      {"message.timeout.ms", std::to_string(attempt_ms)},
      {"security.protocol",
       std::string(target.user.empty() ? "" : "sasl_") + (target.secure ? "ssl" : "plaintext")}};
  if (target.secure)
    all.insert({{"ssl.ca.location", with.authorities()},
                {"ssl.endpoint.identification.algorithm", "https"}});
  if (!target.certificate_file.empty())
    all.insert({{"ssl.certificate.location", target.certificate_file},
                {"ssl.key.location", target.key_file}});
  if (!target.user.empty())
    all.insert({{"sasl.mechanism", target.sasl_mechanism},
                {"sasl.username", target.user},
                {"sasl.password", with.given.secret}});
  return all;
}

class kafka_session final : public session {
public:
  explicit kafka_session(const session_setup& with) : with_(with) {
    with.guard.resolve(with.target.at);
    std::array<char, 512> why{};
    owned<rd_kafka_conf_t, rd_kafka_conf_destroy> settings(rd_kafka_conf_new());
    for (const auto& [name, value] : kafka_properties(with))
      if (rd_kafka_conf_set(settings.get(), name.c_str(), value.c_str(), why.data(), why.size()) !=
          RD_KAFKA_CONF_OK)
        throw std::runtime_error(why.data());
    set_callbacks(settings.get());
    client_.reset(rd_kafka_new(RD_KAFKA_PRODUCER, settings.get(), why.data(), why.size()));
    if (!client_) throw std::runtime_error(why.data());
    std::ignore = settings.release();
    const std::uint64_t one = 1;
    reports_.reset(rd_kafka_queue_get_main(client_.get()));
    rd_kafka_queue_io_event_enable(reports_.get(), with.wake, &one, sizeof(one));
  }

  void send(std::uint64_t tag, const message& what) override {
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-vararg)
    const auto code = rd_kafka_producev(
        client_.get(), RD_KAFKA_VTYPE_TOPIC, what.topic.c_str(), RD_KAFKA_VTYPE_MSGFLAGS,
        RD_KAFKA_MSG_F_COPY, RD_KAFKA_VTYPE_KEY, what.key.data(), what.key.size(),
        RD_KAFKA_VTYPE_VALUE, what.body.data(), what.body.size(), RD_KAFKA_VTYPE_HEADER, "id",
        what.id.data(), std::ssize(what.id), RD_KAFKA_VTYPE_OPAQUE, std::bit_cast<void*>(tag),
        RD_KAFKA_VTYPE_END);
    if (code != RD_KAFKA_RESP_ERR_NO_ERROR) settle(tag, code);
  }

  void serve() override {
    if (rd_kafka_poll(client_.get(), 0) == 0) with_.wait_for(-1);
  }

private:
  static kafka_session& own(void* self) { return *static_cast<kafka_session*>(self); }

  void set_callbacks(rd_kafka_conf_t* in) {
    rd_kafka_conf_set_opaque(in, this);
    rd_kafka_conf_set_log_cb(in, nullptr);
    // Brokers name further brokers, so every address is judged.
    rd_kafka_conf_set_connect_cb(
        in, [](int socket, const sockaddr* to, int length, const char*, void* self) {
          if (!own(self).with_.guard.objection_to(to, length).empty()) return EACCES;
          return connect(socket, to, length) == 0 || errno == EINPROGRESS ? 0 : errno;
        });
    rd_kafka_conf_set_error_cb(in, [](rd_kafka_t*, int code, const char* why, void* self) {
      if (code != RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN) own(self).last_error_ = why;
    });
    rd_kafka_conf_set_dr_msg_cb(in, [](rd_kafka_t*, const rd_kafka_message_t* sent, void* self) {
      own(self).settle(std::bit_cast<std::uint64_t>(sent->_private), sent->err);
    });
  }

  void settle(std::uint64_t tag, rd_kafka_resp_err_t code) {
    if (code != RD_KAFKA_RESP_ERR__MSG_TIMED_OUT) last_error_.clear();
    if (code == RD_KAFKA_RESP_ERR_NO_ERROR) return with_.settle(tag, {});
    const auto is_refused =
        code == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE || code == RD_KAFKA_RESP_ERR_INVALID_RECORD;
    with_.settle(tag, {is_refused ? verdict::refused : verdict::later,
                       last_error_.empty() ? rd_kafka_err2str(code) : last_error_});
  }

  const session_setup& with_;
  std::string last_error_;  ///< explains a timeout
  owned<rd_kafka_t, rd_kafka_destroy> client_;
  owned<rd_kafka_queue_t, rd_kafka_queue_destroy> reports_;
};

}  // namespace

std::unique_ptr<session> open_kafka(const session_setup& with) {
  return std::make_unique<kafka_session>(with);
}

}  // namespace dunlin::outlets
