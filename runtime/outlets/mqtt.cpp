// MQTT 5 at QoS 1, through libmosquitto. A broker that lacks version 5 gets 3.1.1, whose
// acknowledgement cannot report a failure.
#include "runtime/outlets/session.hpp"

#include <fmt/format.h>
#include <mosquitto.h>
#include <mqtt_protocol.h>

#include <mutex>
#include <system_error>

namespace dunlin::outlets {
namespace {

/// Some old brokers refuse version 5 by closing the connection. A broker that restarts does the
/// same, so one such failure is not enough.
constexpr int silent_refusals_max = 2;

class mqtt_session final : public session {
public:
  explicit mqtt_session(const session_setup& with) : with_(with) { dial(); }

  void send(std::uint64_t tag, const message& what) override { unsent_.emplace(tag, what); }

  void serve() override {
    while (greeting_ == 0 && !unsent_.empty()) {
      const auto one = unsent_.extract(unsent_.begin());
      publish(one.key(), one.mapped());
    }
    with_.wait_for(mosquitto_socket(get()), mosquitto_want_write(get()));
    auto code = mosquitto_loop_read(get(), 1);
    if (code == MOSQ_ERR_SUCCESS) code = mosquitto_loop_write(get(), 1);
    if (code == MOSQ_ERR_SUCCESS) code = mosquitto_loop_misc(get());
    if (has_version_5() && may_lack_version_5(code)) {
      refusals_ = greeting_ ? silent_refusals_max : refusals_ + 1;
      return dial();
    }
    check(code);
  }

private:
  struct publication {
    std::uint64_t tag = 0;
    bool is_event = false, is_test = false;
  };

  static mqtt_session& own(void* self) { return *static_cast<mqtt_session*>(self); }
  mosquitto* get() const { return client_.get(); }
  bool has_version_5() const { return refusals_ < silent_refusals_max; }

  bool may_lack_version_5(int code) const {
    if (greeting_)
      return *greeting_ == MQTT_RC_UNSUPPORTED_PROTOCOL_VERSION ||
             *greeting_ == CONNACK_REFUSED_PROTOCOL_VERSION;
    return code != MOSQ_ERR_SUCCESS && (code != MOSQ_ERR_ERRNO || errno != ECONNREFUSED);
  }

  void dial() {
    client_.reset(mosquitto_new(nullptr, true, this));
    if (!client_) throw std::runtime_error("libmosquitto cannot make a client");
    greeting_.reset();
    farewell_ = 0;
    const auto& target = with_.target;
    mosquitto_int_option(get(), MOSQ_OPT_TCP_NODELAY, 1);
    mosquitto_int_option(get(), MOSQ_OPT_PROTOCOL_VERSION,
                         has_version_5() ? MQTT_PROTOCOL_V5 : MQTT_PROTOCOL_V311);
    if (!target.user.empty())
      check(mosquitto_username_pw_set(get(), target.user.c_str(), with_.given.secret.c_str()));
    const auto path = [](const std::string& file) { return file.empty() ? nullptr : file.c_str(); };
    if (target.secure && mosquitto_tls_set(get(), with_.authorities().c_str(), nullptr,
                                           path(target.certificate_file), path(target.key_file),
                                           nullptr) != MOSQ_ERR_SUCCESS)
      throw std::runtime_error(with_.authorities() + " cannot be read");
    mosquitto_log_callback_set(get(), [](mosquitto*, void* self, int level, const char* text) {
      if (level == MOSQ_LOG_ERR) own(self).last_error_ = text;
    });
    mosquitto_connect_callback_set(
        get(), [](mosquitto*, void* self, int code) { own(self).greeting_ = code; });
    mosquitto_disconnect_callback_set(
        get(), [](mosquitto*, void* self, int code) { own(self).farewell_ = code; });
    mosquitto_publish_v5_callback_set(
        get(), [](mosquitto*, void* self, int id, int reason, const mosquitto_property*) {
          if (const auto sent = own(self).sent_.extract(id))
            own(self).with_.settle(sent.mapped().tag, own(self).outcome_of(sent.mapped(), reason));
        });
    int code = MOSQ_ERR_NO_CONN;
    for (const auto& host : with_.hosts())
      if (code != MOSQ_ERR_SUCCESS)
        code = mosquitto_connect_async(get(), host.c_str(), target.at.port, heartbeat_seconds);
    // With TLS the library resolves the name, and only its blocking call tries a second address.
    const auto has_failed = code != MOSQ_ERR_SUCCESS || refusals_ > 0;
    if (has_failed && target.secure && with_.guard.resolve(target.at).size() > 1)
      code = mosquitto_connect(get(), target.at.host.c_str(), target.at.port, heartbeat_seconds);
    check(code);
  }

  void publish(std::uint64_t tag, const message& what) {
    int id = 0;
    const auto code =
        mosquitto_publish(get(), &id, what.topic.c_str(), static_cast<int>(what.body.size()),
                          what.body.data(), 1, false);
    if (code == MOSQ_ERR_OVERSIZE_PACKET)
      return with_.settle(tag, {verdict::refused, "the message is too large for the broker"});
    check(code);
    sent_[id] = {tag, what.time_to_live.count() == 0, what.is_test};
  }

  outcome outcome_of(const publication& of, int reason) const {
    if (reason >= MQTT_RC_UNSPECIFIED)
      return {reason == MQTT_RC_PAYLOAD_FORMAT_INVALID ? verdict::refused : verdict::later,
              fmt::format("the broker refuses the message: {}", mosquitto_reason_string(reason))};
    if (!of.is_event) return {};
    if (reason == MQTT_RC_NO_MATCHING_SUBSCRIBERS && with_.target.requires_subscriber)
      return {of.is_test ? verdict::taken : verdict::later,
              "its topic has no subscriber, so events wait for one"};
    if (has_version_5()) return {};
    return {.warning =
                "its broker has only MQTT 3.1.1, which also acknowledges events that it denies or "
                "that have no subscriber; use a broker with MQTT 5"};
  }

  void check(int code) const {
    if (greeting_ > 0)
      throw std::runtime_error(has_version_5() ? mosquitto_reason_string(*greeting_)
                                               : mosquitto_connack_string(*greeting_));
    if (farewell_ >= MQTT_RC_UNSPECIFIED)
      throw std::runtime_error(fmt::format("the broker has closed the connection: {}",
                                           mosquitto_reason_string(farewell_)));
    if (code == MOSQ_ERR_ERRNO) throw std::system_error(errno, std::generic_category());
    if (code != MOSQ_ERR_SUCCESS)
      throw std::runtime_error(
          code == MOSQ_ERR_TLS && !last_error_.empty() ? last_error_ : mosquitto_strerror(code));
  }

  const session_setup& with_;
  int refusals_ = 0;             ///< of version 5
  std::optional<int> greeting_;  ///< the code of CONNACK
  int farewell_ = 0;             ///< the code of DISCONNECT
  std::string last_error_;       ///< from the library's log
  std::map<std::uint64_t, message> unsent_;
  std::map<int, publication> sent_;
  owned<mosquitto, mosquitto_destroy> client_;
};

}  // namespace

std::unique_ptr<session> open_mqtt(const session_setup& with) {
  static std::once_flag prepared;
  std::call_once(prepared, mosquitto_lib_init);
  return std::make_unique<mqtt_session>(with);
}

}  // namespace dunlin::outlets
