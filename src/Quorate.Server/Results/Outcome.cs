using System.Diagnostics.CodeAnalysis;

namespace Quorate.Server;

/// <summary>The result of a call: either a value or a <see cref="Failure"/>.</summary>
internal readonly struct Outcome<T>
{
    private readonly T? _value;

    private Outcome(T? value, Failure? rejected)
    {
        _value = value;
        Rejected = rejected;
    }

    /// <summary>The failure, or null on success.</summary>
    public Failure? Rejected { get; }

    /// <summary>The value. Throws if the call failed.</summary>
    public T Value => Rejected is null
        ? _value!
        : throw new InvalidOperationException($"there is no value: {Rejected.Message}");

    /// <summary>Returns true with the value, or false with the failure.</summary>
    public bool TryGet([MaybeNullWhen(false)] out T value, [NotNullWhen(false)] out Failure? rejected)
    {
        value = _value;
        rejected = Rejected;
        return rejected is null;
    }

    public static implicit operator Outcome<T>(T value) => new(value, null);

    public static implicit operator Outcome<T>(Failure rejected) => new(default, rejected);
}
