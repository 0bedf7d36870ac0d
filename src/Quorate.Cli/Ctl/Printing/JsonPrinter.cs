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
    public override void Print(PutAnswer response) => PrintResponse(response);

    /// <inheritdoc/>
    public override void Print(DeleteAnswer response) => PrintResponse(response);

    /// <inheritdoc/>
    public override void Print(TxnAnswer response) => PrintResponse(response);

    /// <inheritdoc/>
    public override void PrintCompacted(Answer response, long revision) => PrintResponse(response);

    /// <inheritdoc/>
    public override void PrintRevoked(Answer response, LeaseId id) => PrintResponse(response);

    /// <inheritdoc/>
    public override void Print(WatchAnswer response)
    {
        _json.WriteStartObject();
        EtcdJson.WriteHeader(_json, response.Header, "Header");
        _json.WriteStartArray("Events");
        foreach (var change in response.Events)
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
    public override void PrintGranted(LeaseAnswer response) => PrintLease(response, isGrant: true);

    /// <inheritdoc/>
    public override void PrintRenewed(LeaseAnswer response) => PrintLease(response, isGrant: false);

    /// <inheritdoc/>
    public override void Print(LeaseStatusAnswer response, bool withKeys)
    {
        _json.WriteStartObject();
        EtcdJson.WriteHeaderFields(_json, response.Header);
        _json.WriteNumber("id", response.Id.Value);
        _json.WriteNumber("ttl", Seconds(response.Remaining));
        _json.WriteNumber("granted-ttl", Seconds(response.Granted));
        _json.WriteStartArray("keys");
        foreach (var key in response.Keys)
        {
            _json.WriteBase64StringValue(key.Span);
        }

        _json.WriteEndArray();
        _json.WriteEndObject();
        EndLine();
    }

    /// <inheritdoc/>
    public override void Print(LeaseListAnswer response)
    {
        _json.WriteStartObject();
        EtcdJson.WriteHeaderFields(_json, response.Header);
        _json.WriteStartArray("leases");
        foreach (var id in response.Ids)
        {
            _json.WriteStartObject();
            _json.WriteNumber("id", id.Value);
            _json.WriteEndObject();
        }

        _json.WriteEndArray();
        _json.WriteEndObject();
        EndLine();
    }

    private void PrintLease(LeaseAnswer response, bool isGrant)
    {
        _json.WriteStartObject();
        EtcdJson.WriteHeaderFields(_json, response.Header);
        _json.WriteNumber("ID", response.Id.Value);
        _json.WriteNumber("TTL", Seconds(response.TimeToLive));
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

    private void PrintResponse(Answer response)
    {
        EtcdJson.WriteResponse(_json, response);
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
