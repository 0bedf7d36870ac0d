using System.Diagnostics;
using Microsoft.Extensions.Configuration;
using Quorate.Client;

namespace Quorate.Extensions.Configuration;

/// <summary>
/// Publishes the snapshots of a <see cref="PrefixView"/> as configuration. The settings always come from a single
/// revision, and a failure leaves the previous ones in place.
/// </summary>
internal sealed class QuorateConfigurationProvider : ConfigurationProvider, IDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly QuorateConfigurationSource _source;
    private readonly IQuorateClient _client;
    private readonly string _prefix;
    private readonly LastKnownGoodFile? _file;

    // Guards the data, the file and the fields below. Change listeners run outside it, because they may reload.
    private readonly Lock _gate = new();
    private CancellationTokenSource _following = new();
    private bool _isLoaded;
    private bool _isSaved;
    private bool _isDisposed;

    public QuorateConfigurationProvider(QuorateConfigurationSource source, IQuorateClient client)
    {
        (_source, _client) = (source, client);
        _prefix = source.Prefix is "" or [.., '/' or ':'] ? source.Prefix : $"{source.Prefix}/";
        _file = source.LastKnownGoodFile is { } path ? new LastKnownGoodFile(Path.GetFullPath(path), _prefix) : null;
    }

    /// <summary>Reads the prefix, at startup and for <see cref="IConfigurationRoot.Reload"/>.</summary>
    public override void Load()
    {
        CancellationToken stopped;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            _ = _following.CancelAsync();
            stopped = (_following = new CancellationTokenSource()).Token;
        }

        PrefixView? view = null;
        try
        {
            try
            {
                view = Task.Run(() => OpenAsync(CancellationToken.None)).GetAwaiter().GetResult();
                Apply(view.Current, stopped);
            }
            catch (Exception error) when (error is QuorateException or FormatException)
            {
                Recover(error);
            }
        }
        catch
        {
            // A configuration that fails to build does not dispose its providers.
            view?.Dispose();
            Dispose();
            throw;
        }

        _isLoaded = true;
        if (_source.ReloadOnChange)
        {
            _ = Task.Run(() => FollowAsync(view, stopped));
        }
        else
        {
            view?.Dispose();
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _ = _following.CancelAsync();
        }

        if (_source.Client is null)
        {
            ((IDisposable)_client).Dispose();
        }
    }

    public override string ToString() => $"{nameof(QuorateConfigurationProvider)} for '{_prefix}'";

    private Task<PrefixView> OpenAsync(CancellationToken cancellationToken) =>
        _client.OpenViewAsync(_prefix, Notify, cancellationToken);

    // Falls back to the file, or throws if the application must not start.
    private void Recover(Exception error)
    {
        if (_isLoaded)
        {
            Notify(error);
            return;
        }

        var failure = $"Failed to load the configuration under '{_prefix}' from Quorate ({error.Message}).";
        var isIgnored = Report(error);
        try
        {
            if (_file?.Read() is { } saved)
            {
                Data = ToData(saved);
                return;
            }
        }
        catch (InvalidDataException damage)
        {
            if (!Report(damage))
            {
                throw new InvalidDataException($"{failure} {damage.Message}", error);
            }
        }

        if (!isIgnored && !(_source.Optional && error is QuorateException))
        {
            throw new InvalidOperationException(
                error is QuorateException
                    ? $"{failure} To start without the cluster, set Optional or use an existing LastKnownGoodFile."
                    : failure,
                error);
        }
    }

    private async Task FollowAsync(PrefixView? view, CancellationToken stopped)
    {
        try
        {
            while (view is null)
            {
                await Task.Delay(RetryDelay, stopped).ConfigureAwait(false);
                try
                {
                    view = await OpenAsync(stopped).ConfigureAwait(false);
                }
                catch (QuorateException error)
                {
                    Notify(error);
                }
            }

            await foreach (var _ in view.WatchAsync(stopped).ConfigureAwait(false))
            {
                await Task.Delay(_source.ReloadDelay, stopped).ConfigureAwait(false);
                Reload(view.Current, stopped);
            }
        }
        catch (Exception error) when (error is OperationCanceledException or ObjectDisposedException)
        {
            // The provider or its client is disposed, or a later load has taken over.
        }
        finally
        {
            view?.Dispose();
        }
    }

    private void Reload(PrefixSnapshot snapshot, CancellationToken stopped)
    {
        try
        {
            if (Apply(snapshot, stopped))
            {
                OnReload();
            }
        }
        catch (Exception error)
        {
            // Listeners throw too, for example an options monitor whose validation fails. The next change may fix that.
            Notify(error);
        }
    }

    // Returns whether any setting has changed.
    private bool Apply(PrefixSnapshot snapshot, CancellationToken stopped)
    {
        var data = ToData(snapshot.Values.SelectMany(Parse));
        Exception? saveError = null;
        bool isChanged;
        lock (_gate)
        {
            if (stopped.IsCancellationRequested)
            {
                return false;
            }

            isChanged = data.Count != Data.Count
                || data.Any(pair => !Data.TryGetValue(pair.Key, out var old) || old != pair.Value);
            try
            {
                if (isChanged || !_isSaved)
                {
                    _file?.Write(data, snapshot.Revision);
                }
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                saveError = error;
            }

            _isSaved = saveError is null;
            Data = isChanged ? data : Data;
        }

        if (saveError is not null)
        {
            Notify(saveError);
        }

        return isChanged;
    }

    private KeyValuePair<string, string?>[] Parse(KeyValue stored)
    {
        try
        {
            return [.. _source.Parser(stored.Key.ToString()[_prefix.Length..].Replace('/', ':'), stored.Value)];
        }
        catch (Exception error)
        {
            throw new FormatException($"The value of '{stored.Key}' cannot be parsed: {error.Message}", error);
        }
    }

    // Configuration keys ignore case. Of two that collide, the later one wins.
    private static Dictionary<string, string?> ToData(IEnumerable<KeyValuePair<string, string?>> settings)
    {
        var data = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach (var (key, value) in settings)
        {
            data[key] = value;
        }

        return data;
    }

    // Returns whether the application wants to ignore the error.
    private bool Report(Exception error)
    {
        var context = new QuorateLoadExceptionContext(error);
        (_source.OnLoadException ?? (_ => Warn(error)))(context);
        return context.Ignore;
    }

    // Reports an error that cannot be thrown to anyone.
    private void Notify(Exception error)
    {
        try
        {
            Report(error);
        }
        catch (Exception fromCallback)
        {
            Warn(fromCallback);
        }
    }

    private void Warn(Exception error) => Trace.TraceWarning($"{this}: {error.Message}");
}
