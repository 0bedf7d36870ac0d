using System.Text.Json;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Printing;

/// <summary>Prints each response as one line of JSON, like <c>etcdctl -w json</c>.</summary>
internal sealed class JsonPrinter(Stream output) : ResponsePrinter
{
    private readonly Utf8JsonWriter _json = new(output, EtcdJson.Form);
    private bool _hasKeys;

    /// <inheritdoc/>
    public override void BeginKeys(AnswerHeader header)
    {
        _json.WriteStartObject();
        EtcdJson.WriteHeader(_json, header);
    }

    /// <inheritdoc/>
    public override void PrintKeys(IReadOnlyList<KeyValue> keys)
    {
        if (keys.Count > 0 && !_hasKeys)
        {
            _json.WriteStartArray("kvs");
            _hasKeys = true;
        }

        foreach (var key in keys)
        {
            EtcdJson.WriteKey(_json, key);
        }

        _json.Flush();
    }

    /// <inheritdoc/>
    public override void EndKeys(long count, bool more)
    {
        if (_hasKeys)
        {
            _json.WriteEndArray();
            _hasKeys = false;
        }

        EtcdJson.WriteCount(_json, count, more);
        _json.WriteEndObject();
        EndLine();
    }

    /// <inheritdoc/>
    public override void Print(PutAnswer answer) => PrintAnswer(answer);

    /// <inheritdoc/>
    public override void Print(DeleteAnswer answer) => PrintAnswer(answer);

    /// <inheritdoc/>
    public override void Print(TxnAnswer answer) => PrintAnswer(answer);

    /// <inheritdoc/>
    public override void PrintCompacted(Answer answer, long revision) => PrintAnswer(answer);

    /// <inheritdoc/>
    public override void PrintRevoked(Answer answer, LeaseId id) => PrintAnswer(answer);

    /// <inheritdoc/>
    public override void Print(WatchAnswer answer)
    {
        _json.WriteStartObject();
        EtcdJson.WriteHeader(_json, answer.Header, "Header");
        _json.WriteStartArray("Events");
        foreach (var change in answer.Events)
        {
            PrintChange(change);
        }

        _json.WriteEndArray();
        _json.WriteNumber("CompactRevision", 0);
        _json.WriteBoolean("Canceled", false);
        _json.WriteBoolean("Created", false);
        _json.WriteEndObject();
        EndLine();
    }

    /// <inheritdoc/>
    public override void PrintGranted(LeaseAnswer answer) => PrintLease(answer, isGrant: true);

    /// <inheritdoc/>
    public override void PrintRenewed(LeaseAnswer answer) => PrintLease(answer, isGrant: false);

    /// <inheritdoc/>
    public override void Print(LeaseStatusAnswer answer, bool withKeys)
    {
        _json.WriteStartObject();
        EtcdJson.WriteHeaderFields(_json, answer.Header);
        _json.WriteNumber("id", answer.Id.Value);
        _json.WriteNumber("ttl", Seconds(answer.Remaining));
        _json.WriteNumber("granted-ttl", Seconds(answer.Granted));
        _json.WriteStartArray("keys");
        foreach (var key in answer.Keys)
        {
            _json.WriteBase64StringValue(key.Span);
        }

        _json.WriteEndArray();
        _json.WriteEndObject();
        EndLine();
    }

    /// <inheritdoc/>
    public override void Print(LeaseListAnswer answer)
    {
        _json.WriteStartObject();
        EtcdJson.WriteHeaderFields(_json, answer.Header);
        _json.WriteStartArray("leases");
        foreach (var id in answer.Ids)
        {
            _json.WriteStartObject();
            _json.WriteNumber("id", id.Value);
            _json.WriteEndObject();
        }

        _json.WriteEndArray();
        _json.WriteEndObject();
        EndLine();
    }

    private void PrintLease(LeaseAnswer answer, bool isGrant)
    {
        _json.WriteStartObject();
        EtcdJson.WriteHeaderFields(_json, answer.Header);
        _json.WriteNumber("ID", answer.Id.Value);
        _json.WriteNumber("TTL", Seconds(answer.TimeToLive));
        if (isGrant)
        {
            _json.WriteString("Error", "");
        }

        _json.WriteEndObject();
        EndLine();
    }

    private void PrintChange(WatchEvent change)
    {
        _json.WriteStartObject();
        EtcdJson.WriteIfSet(_json, "type", change.Kind == WatchEventKind.Put ? 0 : 1);
        _json.WritePropertyName("kv");
        EtcdJson.WriteKey(_json, change.KeyValue);
        if (change.Previous is { } previous)
        {
            _json.WritePropertyName("prev_kv");
            EtcdJson.WriteKey(_json, previous);
        }

        _json.WriteEndObject();
    }

    private void PrintAnswer(Answer answer)
    {
        EtcdJson.WriteAnswer(_json, answer);
        EndLine();
    }

    // The writer accepts only one document, so it must be reset for the next.
    private void EndLine()
    {
        _json.Flush();
        _json.Reset();
        output.WriteByte((byte)'\n');
        output.Flush();
    }
}
