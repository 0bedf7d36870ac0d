using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Quorate.Client;

namespace Quorate.Extensions;

/// <summary>Reads and writes the keys of one job. See docs/format/jobs.md.</summary>
/// <remarks>Every write is conditional on what was read, so one that is repeated or arrives late is harmless.</remarks>
internal sealed partial class JobStore(IKvClient kv, string name)
{
    /// <summary>The last segment of the election's name.</summary>
    public const string ElectionSegment = "leader";

    private const int StartIndex = 1;

    // People read these values with the command line, so "+" and quotes in them are not escaped for HTML.
    private static readonly JobJson Format = new(new JsonSerializerOptions(JobJson.Default.Options)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    });

    public string Prefix { get; } = PrefixOf(name);

    private string ScheduleKey => $"{Prefix}schedule";

    private string StartKey => $"{Prefix}start";

    private string OutcomeKey => $"{Prefix}outcome";

    private string[] Keys => [ScheduleKey, StartKey, OutcomeKey];

    private Op[] Reads => [.. Keys.Select(static key => new Op.Get(key))];

    public static string ElectionOf(string name) => PrefixOf(name) + ElectionSegment;

    public Op Put(StoredSchedule schedule) => Put(ScheduleKey, schedule, Format.StoredSchedule);

    public Op Put(JobStart start) => Put(StartKey, start, Format.JobStart);

    public Op Put(JobOutcome outcome) => Put(OutcomeKey, outcome, Format.JobOutcome);

    /// <exception cref="FormatException">A key has an invalid value.</exception>
    public async Task<JobState> ReadAsync(CancellationToken cancellationToken) =>
        Parse(await kv.TxnAsync(new Txn { Then = Reads }, cancellationToken).ConfigureAwait(false));

    /// <summary>Writes if the leadership is held and no key has changed. Returns the new state, or null.</summary>
    public async Task<JobState?> TryWriteAsync(
        Op put, JobState read, Compare isLeader, CancellationToken cancellationToken)
    {
        var txn = new Txn { If = [isLeader, .. Keys.Zip(read.Revisions, IsAt)], Then = [put, .. Reads] };
        var response = await kv.TxnAsync(txn, cancellationToken).ConfigureAwait(false);
        return response.Succeeded ? Parse(response) : null;
    }

    /// <summary>
    /// Records how a run has ended, unless another has started. That needs no leadership: a former leader knows better
    /// than its successor, which can only assume an interruption.
    /// </summary>
    public Task WriteOutcomeAsync(JobOutcome outcome, JobState started, CancellationToken cancellationToken) =>
        kv.TxnAsync(
            new Txn { If = [IsAt(StartKey, started.Revisions[StartIndex])], Then = [Put(outcome)] }, cancellationToken);

    private static string PrefixOf(string name) => $"scheduled-jobs/{name}/";

    private static Compare IsAt(string key, long revision) =>
        new Compare.ModRevision(key, CompareResult.Equal, revision);

    private static Op.Put Put<T>(string key, T value, JsonTypeInfo<T> type) =>
        new(key, JsonSerializer.SerializeToUtf8Bytes(value, type));

    private static JobState Parse(TxnAnswer response)
    {
        var found = response.Answers.OfType<GetAnswer>().Select(static read => read.First).ToArray();
        return new JobState(
            Parse(found[0], Format.StoredSchedule), Parse(found[StartIndex], Format.JobStart),
            Parse(found[^1], Format.JobOutcome), [.. found.Select(static stored => stored?.ModRevision ?? 0)]);
    }

    private static T? Parse<T>(KeyValue? stored, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return stored is null ? null : JsonSerializer.Deserialize(stored.Value.Span, type);
        }
        catch (JsonException error)
        {
            throw new FormatException(
                $"The key '{stored!.Key}' has an invalid value. Restore its previous value. {error.Message}", error);
        }
    }

    [JsonSourceGenerationOptions(
        JsonSerializerDefaults.Web, UseStringEnumConverter = true, RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
    [JsonSerializable(typeof(StoredSchedule))]
    [JsonSerializable(typeof(JobStart))]
    [JsonSerializable(typeof(JobOutcome))]
    private sealed partial class JobJson : JsonSerializerContext;
}
