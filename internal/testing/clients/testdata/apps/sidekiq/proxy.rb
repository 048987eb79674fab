# Sidekiq through the proxy. See proxy_test.go for the protocol.
ENV["REDIS_URL"] = ARGV.fetch(0)
require "sidekiq/api"
require "timeout"
require_relative "jobs"

$stdout.sync = true
Thread.abort_on_exception = true

def with_worker(queue)
  pid = spawn(RbConfig.ruby, "-S", "sidekiq", "-r", "./jobs.rb", "-c", "2", "-q", queue, "-q", "empty", in: File::NULL, out: :err)
  begin
    yield
  ensure
    Process.kill("TERM", pid)
    Process.wait(pid)
  end
  raise "the worker failed: #{$?}" unless $?.success?
end

def await_results(hash, numbers)
  expected = numbers.map { |number| (number + 1).to_s }
  Timeout.timeout(90) { sleep 0.02 until Sidekiq.redis { |redis| redis.hmget(hash, *numbers) } == expected }
end

def run_round
  hash, numbers = "round:#{SecureRandom.hex}", (0..5).to_a
  Record.perform_async(hash, numbers.first)
  Record.perform_bulk(numbers.drop(1).map { |number| [hash, number] })
  await_results(hash, numbers)
  puts "round"
end

stored = []
with_worker("default") do
  run_round
  held = Record.perform_in(3600, "backlog", -1)
  ended = false
  producer = Thread.new do
    (0..).each do |number|
      break if ended
      begin
        Record.set(queue: "backlog").perform_async("backlog", number)
        stored << number
        puts "stored"
      rescue Redis::BaseConnectionError => error
        warn "not acknowledged: #{error.inspect}"
      end
      sleep 0.4
    end
  end
  run_round while $stdin.gets
  ended = true
  producer.join
  Sidekiq::ScheduledSet.new.find_job(held).add_to_queue
  with_worker("backlog") { await_results("backlog", [-1, *stored]) }
end
