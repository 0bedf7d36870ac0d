using System.Net;
using System.Text;

namespace Quorate.Server.Tests.Users;

public sealed class PasswordTests
{
    private readonly PasswordChecker _checker = new(cost: 4, TimeSpan.FromMinutes(10), TimeProvider.System);

    [Fact]
    public async Task Hash_has_the_etcd_format_and_uses_the_first_72_bytes_of_the_password()
    {
        var password = new string('\u00e4', 36);

        var hash = (await _checker.HashAsync(source: null, "u", password, CancellationToken.None)).Value;

        Assert.StartsWith("$2a$04$", Encoding.ASCII.GetString(hash), StringComparison.Ordinal);
        Assert.Null(await CheckAsync(password + new string('x', 100_000), hash));
        Assert.Equal(AuthFailures.WrongPassword, await CheckAsync(password[1..], hash));
        Assert.Equal(AuthFailures.WrongPassword, await CheckAsync("\ud800", hash));
    }

    [Theory]
    [InlineData("")]
    [InlineData("plain")]
    [InlineData("$2a$04$.....................................................")]
    [InlineData("$2a$99$.....................................................")]
    public async Task Password_check_fails_if_the_stored_hash_is_missing_or_malformed(string hash)
    {
        Assert.Equal(AuthFailures.WrongPassword, await CheckAsync("", Encoding.ASCII.GetBytes(hash)));
        Assert.Equal(AuthFailures.WrongPassword, await CheckAsync(hash, Encoding.ASCII.GetBytes(hash)));
    }

    [Fact]
    public void Hashing_outside_the_hashing_threads_throws()
    {
        Assert.Throws<InvalidOperationException>(static () => Bcrypt.Hash("x", cost: 4));
        Assert.Throws<InvalidOperationException>(static () => Bcrypt.Verify("x", Bcrypt.Decoy(cost: 4)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Password_is_hashed_on_a_dedicated_thread_and_the_caller_resumes_on_another(bool isLowPriority)
    {
        var (name, isPool) = ("", true);

        var continuesThere = await HashingThreads.TryRunAsync(
            address: null, "u",
            () => (name, isPool) = (Thread.CurrentThread.Name, Thread.CurrentThread.IsThreadPoolThread),
            () => isLowPriority, CancellationToken.None)
            .ContinueWith(static _ => HashingThreads.IsCurrent, TaskContinuationOptions.ExecuteSynchronously);

        Assert.Equal(("quorate-hash", false, false), (name, isPool, continuesThere));
    }

    [Fact]
    public async Task Queued_work_is_dropped_when_its_caller_cancels()
    {
        using var release = new ManualResetEventSlim();
        using var gone = new CancellationTokenSource();
        var hasRun = false;

        // There are fewer hashing threads than processors, so one blocking job per processor occupies them all. A
        // user's jobs start in order, so the job added next stays queued.
        var busy = Enumerable.Range(0, Environment.ProcessorCount)
            .Select(_ => RunAsync(release.Wait, CancellationToken.None)).ToArray();
        var dropped = RunAsync(() => hasRun = true, gone.Token);
        gone.Cancel();
        release.Set();
        await Task.WhenAll([.. busy, RunAsync(static () => { }, CancellationToken.None)]);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => dropped);
        Assert.False(hasRun);

        static Task<bool> RunAsync(Action work, CancellationToken callerGone) =>
            HashingThreads.TryRunAsync(address: null, "gone", work, static () => false, callerGone);
    }

    [Fact]
    public void Hashing_queue_alternates_between_client_addresses_and_between_users_at_one_address()
    {
        var queue = new FairQueue<string>(capacity: 10);
        foreach (var item in (string[])["ax1", "ax2", "ax3", "ay1", "bx1", "bx2"])
        {
            Assert.Null(queue.Add(item[0], item[1..2], item));
        }

        Assert.True(queue.Remove("ax2"));
        Assert.False(queue.Remove("ax2"));

        Assert.Equal(["ax1", "bx1", "ay1", "bx2", "ax3"], Enumerable.Range(0, 5).Select(_ => queue.Take()).ToArray());
        Assert.Equal(0, queue.Count);
    }

    [Fact]
    public void Full_hashing_queue_drops_a_job_of_the_client_address_with_the_most_jobs()
    {
        var queue = new FairQueue<string>(capacity: 3);

        var dropped = "a1 a2 a3 a4 b1".Split(' ').Select(item => queue.Add(item[0], "u", item)).ToArray();

        Assert.Equal(new[] { null, null, null, "a4", "a3" }, dropped);
    }

    [Theory]
    [InlineData("2001:db8::1", "2001:db8::2", true)]
    [InlineData("2001:db8::1", "2001:db8:0:1::1", false)]
    [InlineData("::ffff:192.0.2.1", "192.0.2.1", true)]
    [InlineData("::ffff:192.0.2.1", "::ffff:192.0.2.2", false)]
    public void Hashing_queue_groups_clients_by_ipv4_address_or_ipv6_network(
        string one, string other, bool isSame) => Assert.Equal(
        isSame, HashingThreads.SourceOf(IPAddress.Parse(one)).Equals(HashingThreads.SourceOf(IPAddress.Parse(other))));

    private ValueTask<Failure?> CheckAsync(string password, byte[] hash) =>
        _checker.CheckAsync(source: null, "u", password, hash, CancellationToken.None);
}
