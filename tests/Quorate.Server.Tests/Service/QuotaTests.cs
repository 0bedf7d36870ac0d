using System.Net;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Server.Tests.Http;

namespace Quorate.Server.Tests.Service;

/// <summary>Behavior when the store reaches its quota.</summary>
public sealed class QuotaTests
{
    private const string Exceeded = "etcdserver: mvcc: database space exceeded";

    [Fact]
    public async Task Puts_that_exceed_the_quota_are_rejected_and_raise_only_one_alarm()
    {
        await using var api = await ApiUnderTest.StartAsync(quotaBytes: 1000);
        api.Member.Propose = () => ProposeOutcome.Done(default, default);
        api.Member.Store("a"u8.ToArray(), new byte[700]);

        var fits = await PutAsync(api, bytes: 5);
        var tooMuch = await PutAsync(api, bytes: 500);

        Assert.Equal(HttpStatusCode.OK, fits.Status);
        Assert.Equal((HttpStatusCode.InsufficientStorage, "quota_exceeded"), (tooMuch.Status, tooMuch.Code));
        Assert.StartsWith(Exceeded, tooMuch.Message, StringComparison.Ordinal);
        var alarm = new AlarmCommand(new Alarm(FakeMember.Self, AlarmKind.NoSpace), IsRaised: true);
        Assert.Equal(alarm, api.Member.Proposed[^1]);

        api.Member.Apply(new FeatureLevelCommand(2));
        api.Member.Apply(alarm);
        await PutAsync(api, bytes: 500);
        Assert.Equal(2, api.Member.Proposed.Count);
        Assert.Equal(HttpStatusCode.OK, (await api.SendAsync(HttpMethod.Delete, "/key/a")).Status);
    }

    [Fact]
    public async Task Alarms_are_listed_and_disarmed()
    {
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.Propose = () => ProposeOutcome.Done(default, default);
        Assert.Equal("""{"alarms":[]}""", (await api.GetAsync("/alarms")).Text);
        var alarm = new AlarmCommand(new Alarm(FakeMember.Other, AlarmKind.NoSpace), IsRaised: true);
        api.Member.Apply(new FeatureLevelCommand(2));
        api.Member.Apply(alarm);

        var listed = await api.GetAsync("/alarms");
        var disarmed = await api.SendAsync(HttpMethod.Delete, "/alarms");

        const string ours = """{"alarms":[{"alarm":"NOSPACE","memberId":"00000000000000b2","member":"n2"}]}""";
        Assert.Equal((ours, ours), (listed.Text, disarmed.Text));
        Assert.Equal(alarm with { IsRaised = false }, Assert.Single(api.Member.Proposed));
    }

    [Fact]
    public async Task Health_probes_fail_if_the_local_member_is_corrupt_but_not_if_another_member_is()
    {
        await using var api = await ApiUnderTest.StartAsync();
        const string health = "/health?serializable=true";
        api.Member.Status = api.Member.Status with { Alarms = [new Alarm(FakeMember.Other, AlarmKind.Corrupt)] };
        Assert.Equal(HttpStatusCode.OK, (await api.GetAsync(health)).Status);

        api.Member.Status = api.Member.Status with { IsCorrupt = true, Corruption = "its hash differs" };

        Assert.Equal("""{"health":"false","reason":"ALARM CORRUPT"}""", (await api.GetAsync(health)).Text);
        Assert.Equal(HttpStatusCode.OK, (await api.GetAsync($"{health}&exclude=CORRUPT")).Status);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await api.GetAsync("/readyz/data_corruption")).Status);
        Assert.Contains("is corrupt: its hash differs", (await api.GetAsync("/status")).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Write_during_a_corruption_alarm_gets_the_etcd_error()
    {
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.Propose = () => ProposeOutcome.Done(new ApplyResult { Error = ApplyError.Corrupt }, default);

        var ours = await PutAsync(api, 1);
        var theirs = Server.Api.Grpc.GrpcErrors.Of(Server.Services.Failures.Of(api.Member.Propose())!).Status;

        Assert.Equal((HttpStatusCode.InternalServerError, "corrupt"), (ours.Status, ours.Code));
        Assert.Equal(("DataLoss", "etcdserver: corrupt cluster"), ($"{theirs.StatusCode}", theirs.Detail));
    }

    private static Task<Answer> PutAsync(ApiUnderTest api, int bytes) =>
        api.SendAsync(HttpMethod.Put, "/key/b", new ByteArrayContent(new byte[bytes]));
}
