using Grpc.Core;
using Grpc.Core.Interceptors;
using Quorate.Client.Tests.Nodes;
using Quorate.Protocol.V1;
using static Quorate.Client.Tests.Transactions.Patient;

namespace Quorate.Client.Tests.Transactions;

/// <summary>
/// Tests how the client handles a failed transaction: it reruns the transaction, resends only the commit request, or
/// reports the error without retrying.
/// </summary>
public sealed class RetryTests : IClassFixture<OneNode>, IAsyncLifetime
{
    private static readonly Status AnswerLost = new(StatusCode.Unavailable, "reset", new IOException("reset"));
    private static readonly Status NoLeader = new(StatusCode.Unavailable, "etcdserver: no leader");

    private readonly FaultyLine _line = new();
    private readonly QuorateClient _client;
    private readonly string _key = $"{Guid.NewGuid()}";
    private int _runs;

    public RetryTests(OneNode node) => _client = new QuorateClient(
        node.Server.CallInvoker.Intercept(_line), Patient.Client with { LeaderTimeout = TimeSpan.Zero });

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _client.DisposeAsync();

    [Fact]
    public void Backoff_doubles_from_100_to_2500_ms() => Assert.Equal(
        [100, 200, 400, 800, 1600, 2500, 2500],
        ((int[])[1, 2, 3, 4, 5, 6, 5000]).Select(tries => new RetryOptions().PauseAfter(tries).TotalMilliseconds));

    [Fact]
    public async Task Commit_with_a_lost_response_is_applied_once_even_if_a_retry_is_rejected()
    {
        _line.Faults = new([AnswerLost, NoLeader, AnswerLost]);

        var commit = await _client.Transactions.RunAsync(AddOneAsync, Options);

        Assert.Equal((1, 4, true, 1), (_runs, commit.Tries, commit.IsReplayed, await CountAsync()));
        var before = commit.Revision - 1;
        Assert.Equal([0, before, before, before], _line.Commits.Select(sent => sent.FirstTriedAfter));
    }

    [Fact]
    public async Task Commit_with_a_lost_response_has_an_unknown_outcome_if_every_retry_is_rejected()
    {
        _line.Faults = new([AnswerLost, .. Enumerable.Repeat(NoLeader, 5)]);

        await FailsAsync(QuorateErrorReason.OutcomeUnknown, () => _client.Transactions.RunAsync(AddOneAsync, Options));

        Assert.Equal((1, 1), (_runs, await CountAsync()));
    }

    [Fact]
    public async Task Transaction_is_rerun_if_its_commit_was_certainly_not_applied()
    {
        _line.Faults = new([NoLeader]);

        await _client.Transactions.RunAsync(AddOneAsync, Options);

        Assert.Equal((2, 1), (_runs, await CountAsync()));
    }

    [Fact]
    public async Task Conflicts_detected_before_the_commit_count_toward_the_limit_of_six_attempts()
    {
        await FailsAsync(QuorateErrorReason.Conflict, () => _client.Transactions.RunAsync(
            async tx =>
            {
                await tx.GetAsync(_key);
                await _client.Kv.PutAsync(_key, $"{++_runs}");
                await Task.Delay(Wait.Limit, tx.Lost);
            },
            Options with { EarlyConflict = EarlyConflict.Fail }));

        Assert.Equal(6, _runs);
    }

    [Fact]
    public async Task Permanent_error_is_not_retried()
    {
        await _client.Kv.PutAsync(_key, "text");

        await FailsAsync(QuorateErrorReason.NotCounter, () => _client.Transactions.RunAsync(AddOneAsync, Options));

        Assert.Equal(1, _runs);
    }

    [Fact]
    public async Task Size_limit_is_checked_before_sending_and_matches_the_server_exactly()
    {
        await using var tx = _client.BeginTransaction(Options);
        tx.Put("large", new byte[2 << 20]);
        var atCommit = await FailsAsync(QuorateErrorReason.TooLarge, () => tx.CommitAsync());
        var limits = (await _client.Transactions.DescribeAsync()).Limits;
        await tx.GetAsync("read");
        var room = limits.CommitBytes - (2 * limits.ItemBytes) - "large".Length - "read".Length;

        var atWrite = Assert.Throws<QuorateException>(() => tx.Put("large", new byte[room + 1]));
        tx.Put("large", new byte[room]);
        await tx.CommitAsync();

        Assert.All([atCommit, atWrite], fault => Assert.Contains($"the limit is {limits.CommitBytes}", fault.Message));
        Assert.Single(_line.Commits);
    }

    private Task AddOneAsync(ITransaction tx)
    {
        _runs++;
        tx.Adjust(_key, 1);
        return Task.CompletedTask;
    }

    private async Task<long> CountAsync() => Counter.Decode((await _client.Kv.GetAsync(_key)).First);

    // Injects the queued faults into commit requests. A fault either rejects the request before it reaches the server,
    // or simulates a connection that breaks afterwards.
    private sealed class FaultyLine : Interceptor
    {
        public Queue<Status> Faults { get; set; } = [];

        public List<CommitRequest> Commits { get; } = [];

        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request, ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
        {
            Commits.AddRange(request is CommitRequest commit ? [commit.Clone()] : []);
            return request is CommitRequest && Faults.TryDequeue(out var fault)
                ? new(FailAsync(fault), Task.FromResult(Metadata.Empty), () => fault, () => [], () => { })
                : continuation(request, context);

            async Task<TResponse> FailAsync(Status status)
            {
                if (status.DebugException is not null)
                {
                    await continuation(request, context);
                }

                throw new RpcException(status);
            }
        }
    }
}
