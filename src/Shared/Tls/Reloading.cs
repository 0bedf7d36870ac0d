using System.Security.Cryptography;

namespace Shared;

/// <summary>
/// A value that is loaded from files, and loaded again when their content changes. Comparing content detects every way
/// of replacing a file, including Kubernetes' swap of a symbolic link. While the files are invalid, as they are
/// between the replacement of a certificate and that of its key, the last good value stays.
/// </summary>
internal sealed class Reloading<T>
{
    private readonly Func<TlsFile[], T> _load;
    private readonly Lock _gate = new();
    private TlsFile[] _seen;
    private string? _reportedError;
    private volatile Loaded _current;

    /// <summary>Loads the first value.</summary>
    /// <exception cref="IOException">A file is missing or invalid.</exception>
    public Reloading(Func<TlsFile[], T> load, params (string Setting, string Path)[] sources)
    {
        _load = load;
        _seen = Array.ConvertAll(sources, static source => TlsFile.Read(source.Setting, source.Path));
        _current = new(Load(_seen));
    }

    /// <summary>The last good value.</summary>
    public T Value => _current.Value;

    /// <summary>Tests a new value before it replaces the current one, and returns what is wrong with it.</summary>
    public Func<T, string?>? Test { get; init; }

    /// <summary>Receives the names of the files after a reload.</summary>
    public Action<string>? OnReloaded { get; init; }

    /// <summary>Receives the error of a failed reload, once for each cause.</summary>
    public Action<string>? OnFailed { get; init; }

    /// <summary>Reloads the files if they have changed, and returns the last good value. It blocks.</summary>
    public T Get()
    {
        lock (_gate)
        {
            try
            {
                var files = Array.ConvertAll(_seen, static f => f.IsPipe ? f : TlsFile.Read(f.Setting, f.Path));
                if (!files.Zip(_seen).All(static pair => pair.First.Bytes.AsSpan().SequenceEqual(pair.Second.Bytes)))
                {
                    _seen = files;
                    (_current, _reportedError) = (new(Load(files)), null);
                    OnReloaded?.Invoke(string.Join(" and ", files.AsEnumerable()));
                }
            }
            catch (IOException fault)
            {
                if (_reportedError != fault.Message)
                {
                    _reportedError = fault.Message;
                    OnFailed?.Invoke(fault.Message);
                }
            }

            return Value;
        }
    }

    // Converts the platform-specific exceptions for an unusable file to IOException. Get catches that type, so a failed
    // reload does not stop the node.
    private T Load(TlsFile[] files)
    {
        try
        {
            var value = _load(files);
            return Test?.Invoke(value) is { } problem ? throw Unusable(problem) : value;
        }
        catch (Exception fault)
            when (files.Length > 0 && fault is CryptographicException or ArgumentException or NotSupportedException)
        {
            throw Unusable(fault.Message);
        }

        IOException Unusable(string problem) => files[0].Error($"cannot be used for TLS: {problem.TrimEnd('.')}");
    }

    private sealed record Loaded(T Value);
}
