using Grpc.Core;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http.Metrics;

/// <summary>The metrics of client requests.</summary>
internal static class RequestSeries
{
    public static void Write(MetricsPage page, ServiceLayer services, ServerMetrics metrics, IEnumerable<Route> routes)
    {
        WriteFloor(page, services);
        WriteMemory(page, services.Memory, services.Connections);
        WriteHealth(page, metrics);
        foreach (var method in metrics.Methods)
        {
            WriteMethod(page, method);
        }

        page.Untyped(
            "etcd_debugging_mvcc_watch_stream_total", "Number of open watch streams.",
            metrics.Methods.Where(static method => method.Service == "etcdserverpb.Watch")
                .Sum(static method => method.UnderWay));
        foreach (var route in routes.Where(static route => route.Latency.Count > 0))
        {
            page.Histogram(
                "quorate_http_request_duration_seconds", "Latency of HTTP API requests.", route.Latency,
                ("route", route.Name));
        }
    }

    private static void WriteFloor(MetricsPage page, ServiceLayer services)
    {
        var (monitor, transactions) = (services.Monitor, services.Transactions.Conflicts.Report());
        var (reads, events) = (monitor.Reads, monitor.Events);
        page.Counter(
            "etcd_server_proposals_failed_total",
            "Number of proposals that were rejected or whose outcome is unknown.", monitor.FailedProposals);
        page.Gauge(
            "quorate_audit_log_failing", "1 if the audit log cannot be written.", services.Audit?.Error is not null);
        page.Gauge("quorate_puts_stalled", "1 while puts wait seconds for a checkpoint.", services.Puts.IsStalled);
        page.Counter("etcd_mvcc_range_total", "Number of range reads.", reads.All);
        page.Counter(
            "etcd_server_read_indexes_failed_total",
            "Number of linearizable reads that a quorum did not confirm.", reads.Failed);
        page.Counter(
            "etcd_server_slow_read_indexes_total",
            "Number of linearizable reads that were slow to be confirmed.", reads.Slow);
        page.Counter("quorate_slow_requests_total", "Number of slow reads and writes.", monitor.SlowRequests);
        page.Counter(
            "quorate_io_thread_stalls_total", "Number of times that an I/O thread was blocked for over a second.",
            services.IoThreads?.Stalls ?? 0);
        page.Counter(
            "quorate_background_task_failures_total", "Number of unexpected exceptions in background tasks.",
            services.Supervisor.Failures);
        foreach (var (limit, count) in services.Rejections.Counts)
        {
            page.Counter(
                "quorate_limit_rejections_total", "Number of requests rejected by a policy, by limit.", count,
                ("limit", limit));
        }

        page.Counter("etcd_debugging_mvcc_events_total", "Number of events queued on watch streams.", events.All);
        page.Untyped(
            "etcd_debugging_mvcc_pending_events_total", "Number of watch events waiting to be sent.", events.Pending);
        page.Counter(
            "quorate_transaction_commits_total", "Number of transaction commits applied.", transactions.Commits);
        page.Counter(
            "quorate_transaction_conflicts_total",
            "Number of transactions that failed with a conflict.", transactions.Conflicts);
        page.Gauge(
            "quorate_last_confirmed_timestamp_seconds",
            "When a quorum last confirmed a client read or write, as a Unix timestamp.",
            services.Kv.Freshness.FindLastProof(TimeProvider.System)?.ToUnixTimeMilliseconds() / 1000.0 ?? 0);
    }

    private static void WriteMemory(MetricsPage page, MemoryBudget budget, ConnectionLimit connections)
    {
        page.Gauge("quorate_memory_budget_bytes", "Memory budget for client requests and responses.", budget.Limit);
        page.Gauge("quorate_memory_budget_used_bytes", "Bytes of the memory budget in use.", budget.Used);
        page.Gauge("quorate_memory_budget_waiting", "Requests and streams waiting for memory.", budget.Waiting);
        page.Counter(
            "quorate_memory_budget_rejections_total",
            "Requests, watchers and connections rejected by the memory budget.",
            budget.Rejections);
        page.Gauge("quorate_client_connections", "Open client connections.", connections.Open);
        page.Gauge("quorate_client_connections_limit", "Limit on open client connections.", connections.Max);
        page.Gauge(
            "quorate_client_connections_memory_bytes",
            "Memory that client connections hold apart from their requests.", budget.Connections.Used);
        page.Gauge(
            "quorate_client_connections_memory_limit_bytes",
            "Memory of client connections at which new ones are rejected.", budget.Connections.Limit);
        page.Counter(
            "quorate_client_connections_rejected_total",
            "Connections rejected by the connection limit or the memory budget.",
            connections.Rejections);
    }

    private static void WriteHealth(MetricsPage page, ServerMetrics metrics)
    {
        var health = metrics.Checks.GetValueOrDefault(ServerMetrics.Health);
        page.Untyped("etcd_server_health_success", "Number of successful /health checks.", health.Successes);
        page.Untyped("etcd_server_health_failures", "Number of failed /health checks.", health.Failures);
        foreach (var ((type, name), check) in metrics.Checks.Where(static one => one.Key != ServerMetrics.Health))
        {
            page.Gauge(
                "etcd_server_healthcheck", "Result of the last check: 1 if it passed, otherwise 0.", check.WasGood,
                ("name", name), ("type", type));
            foreach (var (status, count) in new[] { ("success", check.Successes), ("error", check.Failures) })
            {
                page.Counter(
                    "etcd_server_healthchecks_total",
                    "Number of /livez and /readyz checks, by result.", count, ("name", name),
                    ("status", status), ("type", type));
            }
        }
    }

    private static void WriteMethod(MetricsPage page, MethodStats method)
    {
        page.Counter(
            "etcd_network_client_grpc_received_bytes_total",
            "Bytes received from gRPC clients.", method.Received.Bytes);
        page.Counter("etcd_network_client_grpc_sent_bytes_total", "Bytes sent to gRPC clients.", method.Sent.Bytes);
        var outcomes = new[] { (Success: "true", Times: method.Successes), (Success: "false", Times: method.Failures) };
        foreach (var (success, times) in outcomes.Where(static outcome => outcome.Times.Count > 0))
        {
            // Lock and Campaign calls wait for other clients, so their duration does not reflect the server's latency.
            if (method.Name is "Lock" or "Campaign")
            {
                page.Histogram(
                    "quorate_lock_wait_duration_seconds", "Time spent waiting for a lock or an election.", times,
                    ("success", success), ("type", method.Name));
                continue;
            }

            page.Histogram(
                "grpc_server_handling_seconds", "Latency of RPCs, from start to completion.", times,
                RpcCounters.LabelsOf(method));
            if (method.Type == MethodType.Unary)
            {
                page.Histogram(
                    "etcd_server_request_duration_seconds", "Latency of unary RPCs, by outcome.", times,
                    ("success", success), ("type", method.Name));
            }
        }
    }
}
