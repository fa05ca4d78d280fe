# This table says what entity code may use of the standard library. library.go reads it; the type Row there describes
# costs in full, ir.Effect describes effects. effects_test.go calls each function, and compares what it does with its row.
#
# A row under `allow` holds for all its names: functions, or methods written as Type.Method.
#   effects  what the function does with its arguments. Nothing means that it only reads them, and that its results share
#            no memory with them. Arguments count from 0; a receiver is 0, and a variadic parameter is one list.
#              w0    writes what argument 0 points to directly     k1>0  keeps argument 1 in argument 0
#              W0    writes anything that argument 0 reaches       r0    a result may share memory with argument 0
#              p0    permutes slice 0                              e0    a result is new and holds the elements of argument 0
#              s0    may write behind the length of slice 0         b0    writes bytes to the writer 0
#   calls    the function may call a func argument, or methods of its arguments
#   steps    how long a call takes at most, in steps of 50 ns; without it, one step for 8 bytes of texts, lists and maps
#   bytes    how much memory it allocates at most; without it, none
#            Both are sums of products of integers and of
#              len(0)   bytes of argument 0 itself       arg(0)  its value
#              size(0)  with all that it refers to       pad(0)  length and widths of format 0
#              result   bytes of the first result
#   twin     what generated code calls in its place: a function of package runner, or PACKAGE.Function of a package below it
#   debug    it writes to the log of the target
#   shows    it looks inside values: print, format, json, binary or template
#   iter     it returns an iterator; except as an argument of another library call, it is compiled from its source
#   fresh    its arguments must be literals, because it keeps their memory in a way that effects cannot say
#
# A row under `refuse` has a code (SF1302 if it is left out), a reason (why) and a way out (instead). Type.* stands for the
# type and all its methods. With `initial`, the initialization of packages may use it all the same, through its twin.
#
# `hidden` names the types with memory behind unexported fields that can change in place. Copies of a value share it, and so do results (r0).
#   digits  every write to the value may overwrite it
#   bytes   b0 and W0 append to it, and overwrite what w0 and W0 have consumed
#   lent    only the program can write to it, through a list that it gets as a result
#
# `types` says how the values of a type are stored:
#   value         as its underlying type
#   text, binary  by its methods MarshalText or MarshalBinary
#   saver         by the runner; in variables that are alive across a call to another entity, but not in state
#   boxed         by the runner, but only behind an interface
#   iface         it is an interface; as the value that it holds
#   builtin       it is a type of the IR
#   local         not at all; in variables that are not alive across a call to another entity
packages:
  - path: strings
    allow:
      - {names: HasPrefix HasSuffix TrimPrefix TrimSuffix CutPrefix CutSuffix Compare, steps: len(1)/16}
      - {names: Contains ContainsRune Count Index IndexByte IndexRune LastIndex LastIndexByte Cut CutLast EqualFold TrimSpace, steps: len(0)/16}
      - {names: ContainsAny IndexAny LastIndexAny Trim TrimLeft TrimRight, steps: len(0)*len(1)/8}
      - {names: ContainsFunc IndexFunc LastIndexFunc TrimFunc TrimLeftFunc TrimRightFunc, calls: true}
      - {names: Clone ToLower ToUpper ToTitle, bytes: 4*len(0)}
      - {names: Title, steps: len(0), bytes: 4*len(0)}
      - {names: ToValidUTF8, steps: len(0)/8+len(0)*len(1)/16, bytes: len(0)+len(0)*len(1)}
      - {names: Map, calls: true, bytes: 4*len(1)}
      - {names: Fields Split SplitAfter SplitN SplitAfterN, bytes: result}
      - {names: FieldsFunc, calls: true, bytes: result}
      - {names: FieldsSeq SplitSeq SplitAfterSeq Lines, iter: true, steps: len(0), bytes: "64"}
      - {names: FieldsFuncSeq, iter: true, calls: true, steps: len(0), bytes: "64"}
      - {names: Join, steps: size(0)/16+len(0)*len(1)/256, bytes: size(0)+len(0)*len(1)/16}
      - {names: Repeat, steps: len(0)*arg(1)/16, bytes: len(0)*arg(1)}
      - {names: Replace ReplaceAll, steps: len(0)/8+len(0)*len(2)/16+len(2)/16, bytes: len(0)+len(0)*len(2)+len(2)}
      - {names: NewReplacer, effects: e0, steps: size(0), bytes: 64*size(0)}
      - {names: Replacer.Replace, steps: len(1)/2+2, twin: Replace}
      - {names: Replacer.WriteString, effects: b1, calls: true, steps: len(2)/2+2, twin: ReplaceTo}
      - {names: ToLowerSpecial ToUpperSpecial ToTitleSpecial, steps: len(1), bytes: 4*len(1)}
      - {names: Builder.Len Builder.Cap Builder.String}
      - {names: Builder.Reset, effects: w0}
      - {names: Builder.Grow, effects: w0, steps: len(0)/64+arg(1)/64, bytes: len(0)+arg(1)}
      - {names: Builder.WriteByte Builder.WriteRune, effects: w0, bytes: "8"}
      - {names: Builder.Write Builder.WriteString, effects: w0, bytes: 2*len(1)}
      - {names: NewReader, steps: "0", bytes: "64"}
      - {names: Reader.Len Reader.Size, steps: "0"}
      - {names: Reader.ReadByte Reader.ReadRune Reader.Reset Reader.Seek Reader.UnreadByte Reader.UnreadRune, effects: w0, steps: "0"}
      - {names: Reader.Read, effects: w0 w1}
      - {names: Reader.ReadAt, effects: w1}
      - {names: Reader.WriteTo, effects: w0 b1, calls: true, steps: len(0)/8, bytes: 4*len(0)}
    types: {Builder: saver, Replacer: saver, Reader: saver}

  - path: strconv
    allow:
      - {names: Itoa FormatInt FormatUint FormatBool, steps: "1", bytes: "72"}
      - {names: FormatFloat, steps: arg(2)/8+8, bytes: 400+arg(2)}
      - {names: FormatComplex, steps: arg(2)/4+16, bytes: 800+2*arg(2)}
      - {names: ParseComplex, steps: len(0)/8+2, bytes: len(0)+64}
      - {names: Atoi ParseInt ParseUint ParseBool ParseFloat, steps: len(0)/8+2, bytes: len(0)+64}
      - {names: Quote QuoteToASCII QuoteToGraphic, steps: len(0)/2, bytes: 10*len(0)+64}
      - {names: QuoteRune QuoteRuneToASCII QuoteRuneToGraphic, bytes: "64"}
      - {names: Unquote QuotedPrefix UnquoteChar CanBackquote, bytes: 2*len(0)}
      - {names: IsGraphic IsPrint}
      - {names: AppendInt AppendUint AppendBool AppendQuoteRune AppendQuoteRuneToASCII AppendQuoteRuneToGraphic, effects: s0 r0, bytes: 2*len(0)+72}
      - {names: AppendFloat, effects: s0 r0, steps: len(0)/64+arg(3)/8+8, bytes: 2*len(0)+400+arg(3)}
      - {names: AppendQuote AppendQuoteToASCII AppendQuoteToGraphic, effects: s0 r0, bytes: 2*len(0)+10*len(1)+64}
      - {names: NumError.Error, steps: size(0)/8, bytes: 2*size(0)+64}
      - {names: NumError.Unwrap, effects: r0}
    refuse:
    types: {NumError: boxed}
    vars: ErrRange ErrSyntax

  - path: sort
    allow:
      - {names: Ints Float64s Strings IntSlice.Sort Float64Slice.Sort StringSlice.Sort, effects: p0, steps: len(0)+size(0)/16}
      - {names: IntsAreSorted Float64sAreSorted StringsAreSorted, steps: size(0)/8}
      - {names: Slice SliceStable, effects: p0, calls: true, steps: 4*len(0)}
      - {names: SliceIsSorted, calls: true, steps: len(0)/8}
      - {names: Sort, effects: W0, calls: true, twin: Sort}
      - {names: Stable, effects: W0, calls: true, twin: Stable}
      - {names: IsSorted, calls: true, twin: IsSorted}
      - {names: Reverse, effects: r0, calls: true, bytes: "32"}
      - {names: Search Find, calls: true, steps: "64"}
      - {names: SearchInts SearchFloat64s SearchStrings IntSlice.Search Float64Slice.Search StringSlice.Search, steps: size(1)/16+16}
      - {names: IntSlice.Len Float64Slice.Len StringSlice.Len IntSlice.Less Float64Slice.Less, steps: "0"}
      - {names: StringSlice.Less, steps: size(0)/512}
      - {names: IntSlice.Swap Float64Slice.Swap StringSlice.Swap, effects: w0, steps: "0"}
      - {names: Interface.Len Interface.Less, calls: true}
      - {names: Interface.Swap, effects: W0, calls: true}
    types: {IntSlice: value, Float64Slice: value, StringSlice: value, Interface: iface}

  - path: slices
    allow:
      - {names: Clone, effects: e0, steps: len(0)/64, bytes: 2*len(0)}
      - {names: Clip, effects: r0, steps: "0"}
      - {names: Concat, effects: e0, steps: size(0)/16, bytes: size(0)}
      - {names: Repeat, effects: e0, steps: len(0)*arg(1)/64, bytes: len(0)*arg(1)}
      - {names: Compare Equal Contains Index Max Min IsSorted, effects: r0, steps: size(0)/64}
      - {names: EqualFunc CompareFunc ContainsFunc IndexFunc MaxFunc MinFunc IsSortedFunc, effects: r0, calls: true, steps: len(0)/16}
      - {names: BinarySearch, steps: size(1)/16+16}
      - {names: BinarySearchFunc, calls: true, steps: "64"}
      - {names: Reverse, effects: p0, steps: len(0)/32}
      - {names: Sort, effects: p0, steps: len(0)+size(0)/16}
      - {names: SortFunc SortStableFunc, effects: p0, calls: true, steps: 4*len(0)}
      - {names: Insert, effects: w0 s0 r0 e2, steps: len(0)/64+len(2)/64, bytes: 2*len(0)+2*len(2)}
      - {names: Replace, effects: w0 s0 r0 e3, steps: len(0)/64+len(3)/64, bytes: 2*len(0)+2*len(3)}
      - {names: Delete, effects: w0 r0, steps: len(0)/64}
      - {names: DeleteFunc CompactFunc, effects: w0 r0, calls: true, steps: len(0)/16}
      - {names: Compact, effects: w0 r0, steps: size(0)/64}
      - {names: Grow, effects: s0 r0 e0, twin: Grow}
      - {names: Values All Backward Chunk, effects: r0, iter: true, steps: len(0)/2+size(0)/16, bytes: 8*len(0)+64}
      - {names: Collect, effects: e0, calls: true, steps: result/8, bytes: 8*result}
      - {names: AppendSeq, effects: s0 r0 e1, calls: true, steps: result/8, bytes: 8*result}
      - {names: Sorted SortedFunc SortedStableFunc, effects: e0, calls: true, steps: 4*result, bytes: 8*result}

  - path: maps
    allow:
      - {names: Clone, effects: e0, steps: len(0)/4+size(0)/128, bytes: 4*len(0)+64}
      - {names: Copy, effects: w0 e1, steps: len(1)/4+size(1)/128+8, bytes: 4*len(1)+64}
      - {names: Equal, steps: len(0)/4+size(0)/128}
      - {names: EqualFunc, calls: true, steps: len(0)/4}
      - {names: DeleteFunc, effects: w0, calls: true, twin: MapsDeleteFunc, steps: len(0), bytes: 2*len(0)}
      - {names: Keys, effects: e0, iter: true, twin: MapsKeys, steps: len(0), bytes: 2*len(0)}
      - {names: Values, effects: e0, iter: true, twin: MapsValues, steps: len(0), bytes: 2*len(0)}
      - {names: All, effects: e0, iter: true, twin: MapsAll, steps: len(0), bytes: 2*len(0)}
      - {names: Collect, effects: e0, calls: true, steps: result/4, bytes: 8*result}
      - {names: Insert, effects: w0 e1, calls: true, steps: "8"}

  - path: iter
    refuse:
      - {names: Pull Pull2, code: SF1504, why: 'it runs the iterator beside the request, and what runs there cannot be put aside', instead: 'range over the iterator, or collect it with slices.Collect'}
    types: {Seq: local, Seq2: local}

  - path: math
    allow:
      - {names: Abs Acos Acosh Asin Asinh Atan Atan2 Atanh Cbrt Ceil Copysign Cos Cosh Dim Erf Erfc Erfcinv Erfinv Exp Exp2 Expm1 FMA Float32bits Float32frombits Float64bits Float64frombits Floor Frexp Gamma Hypot Ilogb Inf IsInf IsNaN J0 J1 Ldexp Lgamma Log Log10 Log1p Log2 Logb Max Min Mod Modf NaN Nextafter Nextafter32 Pow Pow10 Remainder Round RoundToEven Signbit Sin Sincos Sinh Sqrt Tan Tanh Trunc Y0 Y1}
      - {names: Jn, twin: Jn}
      - {names: Yn, twin: Yn}

  - path: math/bits
    allow:
      - {names: Add Add32 Add64 Div Div32 Div64 LeadingZeros LeadingZeros16 LeadingZeros32 LeadingZeros64 LeadingZeros8 Len Len16 Len32 Len64 Len8 Mul Mul32 Mul64 OnesCount OnesCount16 OnesCount32 OnesCount64 OnesCount8 Rem Rem32 Rem64 Reverse Reverse16 Reverse32 Reverse64 Reverse8 ReverseBytes ReverseBytes16 ReverseBytes32 ReverseBytes64 RotateLeft RotateLeft16 RotateLeft32 RotateLeft64 RotateLeft8 Sub Sub32 Sub64 TrailingZeros TrailingZeros16 TrailingZeros32 TrailingZeros64 TrailingZeros8}

  - path: math/rand
    allow:
      - {names: Int, twin: t.Rand1().Int}
      - {names: Intn, twin: t.Rand1().Intn}
      - {names: Int31, twin: t.Rand1().Int31}
      - {names: Int31n, twin: t.Rand1().Int31n}
      - {names: Int63, twin: t.Rand1().Int63}
      - {names: Int63n, twin: t.Rand1().Int63n}
      - {names: Uint32, twin: t.Rand1().Uint32}
      - {names: Uint64, twin: t.Rand1().Uint64}
      - {names: Float32, twin: t.Rand1().Float32}
      - {names: Float64, twin: t.Rand1().Float64}
      - {names: ExpFloat64, twin: t.Rand1().ExpFloat64}
      - {names: NormFloat64, twin: t.Rand1().NormFloat64}
      - {names: Perm, twin: t.Rand1().Perm, steps: arg(0), bytes: 8*arg(0)}
      - {names: Shuffle, twin: t.Rand1().Shuffle, calls: true, steps: arg(0)}
      - {names: Read, effects: w0, twin: t.Rand1().Read}
      - {names: Rand.Read, effects: W0 w1}
      - {names: NewZipf, effects: k0>0 r0, bytes: "128"}
      - {names: Zipf.Uint64, effects: W0, steps: "16"}
      - {names: New, effects: k0>0 r0, calls: true, bytes: "64"}
      - {names: NewSource, steps: "512", bytes: "5120"}
      - {names: Rand.Int Rand.Intn Rand.Int31 Rand.Int31n Rand.Int63 Rand.Int63n Rand.Uint32 Rand.Uint64 Rand.Float32 Rand.Float64 Rand.ExpFloat64 Rand.NormFloat64, effects: W0}
      - {names: Rand.Seed, effects: W0, steps: "512"}
      - {names: Rand.Perm, effects: W0, steps: arg(1), bytes: 8*arg(1)}
      - {names: Rand.Shuffle, effects: W0, calls: true, steps: arg(1)}
      - {names: Source.Int63 Source.Seed Source64.Uint64, effects: W0, calls: true, steps: "512"}
    refuse:
      - {names: Seed, code: SF1307, why: 'the top-level generator is seeded from the request id', instead: 'use rand.New(rand.NewSource(seed)) in the method'}
    types: {Rand: saver, Source: iface, Source64: iface, Zipf: local}

  - path: math/rand/v2
    allow:
      - {names: Int, twin: t.Rand().Int}
      - {names: IntN, twin: t.Rand().IntN}
      - {names: Int32, twin: t.Rand().Int32}
      - {names: Int32N, twin: t.Rand().Int32N}
      - {names: Int64, twin: t.Rand().Int64}
      - {names: Int64N, twin: t.Rand().Int64N}
      - {names: Uint, twin: t.Rand().Uint}
      - {names: UintN, twin: t.Rand().UintN}
      - {names: Uint32, twin: t.Rand().Uint32}
      - {names: Uint32N, twin: t.Rand().Uint32N}
      - {names: Uint64, twin: t.Rand().Uint64}
      - {names: Uint64N, twin: t.Rand().Uint64N}
      - {names: Float32, twin: t.Rand().Float32}
      - {names: Float64, twin: t.Rand().Float64}
      - {names: ExpFloat64, twin: t.Rand().ExpFloat64}
      - {names: NormFloat64, twin: t.Rand().NormFloat64}
      - {names: Perm, twin: t.Rand().Perm, steps: arg(0), bytes: 8*arg(0)}
      - {names: Shuffle, twin: t.Rand().Shuffle, calls: true, steps: arg(0)}
      - {names: New, effects: k0>0 r0, calls: true, bytes: "64"}
      - {names: NewPCG, bytes: "64"}
      - {names: NewChaCha8, steps: "16", bytes: "512"}
      - {names: Rand.N Rand.Int Rand.IntN Rand.Int32 Rand.Int32N Rand.Int64 Rand.Int64N Rand.Uint Rand.UintN Rand.Uint32 Rand.Uint32N Rand.Uint64 Rand.Uint64N Rand.Float32 Rand.Float64 Rand.ExpFloat64 Rand.NormFloat64, effects: W0}
      - {names: Rand.Perm, effects: W0, steps: arg(1), bytes: 8*arg(1)}
      - {names: Rand.Shuffle, effects: W0, calls: true, steps: arg(1)}
      - {names: PCG.Uint64 PCG.Seed ChaCha8.Uint64 ChaCha8.Seed, effects: W0, steps: "4"}
      - {names: Source.Uint64, effects: W0, calls: true}
      - {names: N, twin: RandN}
      - {names: NewZipf, effects: k0>0 r0, bytes: "128"}
      - {names: Zipf.Uint64, effects: W0, steps: "16"}
      - {names: ChaCha8.Read, effects: W0 w1}
      - {names: PCG.MarshalBinary ChaCha8.MarshalBinary, steps: "8", bytes: "128"}
      - {names: PCG.AppendBinary ChaCha8.AppendBinary, effects: s1 r1, steps: len(1)/64+8, bytes: 2*len(1)+128}
      - {names: PCG.UnmarshalBinary ChaCha8.UnmarshalBinary, effects: w0, steps: "8"}
    types: {Rand: saver, Source: iface, PCG: boxed, ChaCha8: boxed, Zipf: local}

  - path: unicode
    allow:
      - {names: IsControl IsDigit IsGraphic IsLetter IsLower IsMark IsNumber IsPrint IsPunct IsSpace IsSymbol IsTitle IsUpper To ToLower ToTitle ToUpper SimpleFold Is In IsOneOf}
      - {names: SpecialCase.ToLower SpecialCase.ToTitle SpecialCase.ToUpper, steps: "4"}
    types: {RangeTable: boxed, SpecialCase: local, CaseRange: local, Range16: local, Range32: local}
    vars: "*"

  - path: unicode/utf8
    allow:
      - {names: DecodeRune DecodeRuneInString DecodeLastRune DecodeLastRuneInString FullRune FullRuneInString RuneLen RuneStart ValidRune, steps: "0"}
      - {names: RuneCount RuneCountInString Valid ValidString}
      - {names: EncodeRune, effects: w0, steps: "0"}
      - {names: AppendRune, effects: s0 r0, bytes: 2*len(0)+8}

  - path: unicode/utf16
    allow:
      - {names: IsSurrogate DecodeRune EncodeRune RuneLen}
      - {names: Encode Decode, bytes: 4*len(0)}
      - {names: AppendRune, effects: s0 r0, bytes: 2*len(0)+8}

  - path: errors
    allow:
      - {names: New, steps: "0", bytes: "64"}
      - {names: Is, calls: true, steps: size(0)/32}
      - {names: As, effects: w1 e0, calls: true, steps: size(0)/32+8}
      - {names: AsType, effects: r0, calls: true, steps: size(0)/32+8}
      - {names: Join, effects: e0, bytes: 2*len(0)+64}
      - {names: Unwrap, effects: r0, calls: true}
    vars: ErrUnsupported

  - path: fmt
    allow:
      - {names: Sprint Sprintln, calls: true, shows: print, steps: size(0)/4+4, bytes: 4*size(0)}
      - {names: Sprintf, calls: true, shows: format, steps: pad(0)/8+size(1)/4+4, bytes: pad(0)+4*size(1)}
      - {names: Errorf, effects: e1, calls: true, shows: format, steps: pad(0)/8+size(1)/4+8, bytes: pad(0)+4*size(1)+64}
      - {names: Append Appendln, effects: s0 r0, calls: true, shows: print, steps: len(0)/64+size(1)/4+4, bytes: 2*len(0)+4*size(1)}
      - {names: Appendf, effects: s0 r0, calls: true, shows: format, steps: len(0)/64+pad(1)/8+size(2)/4+4, bytes: 2*len(0)+pad(1)+4*size(2)}
      - {names: Fprint Fprintln, effects: b0, calls: true, shows: print, steps: size(1)/4+4, bytes: 6*size(1)}
      - {names: Fprintf, effects: b0, calls: true, shows: format, steps: pad(1)/8+size(2)/4+4, bytes: 2*pad(1)+6*size(2)}
      - {names: Print Println, debug: true, calls: true, steps: size(0)/4+4, bytes: 4*size(0)}
      - {names: Printf, debug: true, calls: true, steps: pad(0)/8+size(1)/4+4, bytes: pad(0)+4*size(1)}
      - {names: Sscan Sscanln, effects: W1, calls: true, steps: len(0)+len(1), bytes: 8*len(0)}
      - {names: Sscanf, effects: W2, calls: true, steps: len(0)+len(1)+len(2), bytes: 8*len(0)}
      - {names: Fscan, effects: W0 W1, calls: true, steps: len(1), twin: Fscan}
      - {names: Fscanln, effects: W0 W1, calls: true, steps: len(1), twin: Fscanln}
      - {names: Fscanf, effects: W0 W2, calls: true, steps: len(1)+len(2), twin: Fscanf}
      - {names: Stringer.String GoStringer.GoString, calls: true}
      - {names: FormatString, calls: true, steps: "8", bytes: "256"}
      - {names: Formatter.Format, effects: W1, calls: true}
      - {names: Scanner.Scan, effects: W0 W1, calls: true}
      - {names: State.Write, effects: b0, calls: true, bytes: 2*len(1)}
      - {names: State.Width State.Precision State.Flag, calls: true, steps: "1"}
      - {names: ScanState.ReadRune ScanState.UnreadRune ScanState.SkipSpace ScanState.Width, effects: W0, calls: true}
      - {names: ScanState.Read, effects: W0 w1, calls: true}
      - {names: ScanState.Token, effects: W0 r0, calls: true}
    refuse:
      - {names: Scan Scanf Scanln, code: SF1303, why: 'it reads the terminal', instead: 'take what it should read as an argument of the method'}
    types: {Stringer: iface, GoStringer: iface, Formatter: iface, Scanner: iface, State: iface, ScanState: iface}

  - path: bytes
    allow:
      - {names: Equal Compare HasPrefix HasSuffix EqualFold Contains ContainsRune Count Index IndexByte IndexRune LastIndex LastIndexByte, steps: len(0)/16}
      - {names: TrimPrefix TrimSuffix CutPrefix CutSuffix Cut CutLast TrimSpace, effects: r0, steps: len(0)/16}
      - {names: ContainsAny IndexAny LastIndexAny, steps: len(0)*len(1)/8}
      - {names: Trim TrimLeft TrimRight, effects: r0, steps: len(0)*len(1)/8}
      - {names: ContainsFunc IndexFunc LastIndexFunc, calls: true}
      - {names: TrimFunc TrimLeftFunc TrimRightFunc, effects: r0, calls: true}
      - {names: Clone ToLower ToUpper ToTitle Runes, bytes: 4*len(0)}
      - {names: Title, steps: len(0), bytes: 4*len(0)}
      - {names: ToValidUTF8, steps: len(0)/8+len(0)*len(1)/16, bytes: len(0)+len(0)*len(1)}
      - {names: Map, calls: true, bytes: 4*len(1)}
      - {names: Fields Split SplitAfter SplitN SplitAfterN, effects: r0, bytes: result}
      - {names: FieldsFunc, effects: r0, calls: true, bytes: result}
      - {names: FieldsSeq SplitSeq SplitAfterSeq Lines, effects: r0, iter: true, steps: len(0), bytes: "64"}
      - {names: FieldsFuncSeq, effects: r0, iter: true, calls: true, steps: len(0), bytes: "64"}
      - {names: Join, steps: size(0)/16+len(0)*len(1)/256, bytes: size(0)+len(0)*len(1)/16}
      - {names: Repeat, steps: len(0)*arg(1)/16, bytes: len(0)*arg(1)}
      - {names: Replace ReplaceAll, steps: len(0)/8+len(0)*len(2)/16+len(2)/16, bytes: len(0)+len(0)*len(2)+len(2)}
      - {names: NewBuffer, effects: r0, steps: "0", bytes: "64"}
      - {names: NewBufferString, bytes: len(0)+64}
      - {names: Buffer.Len Buffer.Cap Buffer.Available}
      - {names: Buffer.String, steps: len(0)/32, bytes: len(0)}
      - {names: Buffer.Bytes, effects: r0}
      - {names: Buffer.Reset Buffer.Truncate Buffer.UnreadByte Buffer.UnreadRune Buffer.ReadByte Buffer.ReadRune, effects: w0}
      - {names: Buffer.Grow, effects: b0, steps: len(0)/64+arg(1)/64, bytes: 2*len(0)+arg(1)}
      - {names: Buffer.WriteByte Buffer.WriteRune, effects: b0, bytes: "8"}
      - {names: Buffer.Write Buffer.WriteString, effects: b0, bytes: 2*len(1)}
      - {names: Buffer.Next, effects: w0 r0}
      - {names: Buffer.Peek, effects: r0}
      - {names: ToLowerSpecial ToUpperSpecial ToTitleSpecial, steps: len(1), bytes: 4*len(1)}
      - {names: Buffer.Read, effects: w0 w1}
      - {names: Buffer.ReadBytes Buffer.ReadString, effects: w0, steps: result/8, bytes: result}
      - {names: Buffer.ReadFrom, effects: W0 W1, calls: true, twin: ReadFrom}
      - {names: Buffer.WriteTo, effects: w0 b1, calls: true, steps: len(0)/8, bytes: 4*len(0)}
      - {names: NewReader, effects: r0, steps: "0", bytes: "64"}
      - {names: Reader.Len Reader.Size, steps: "0"}
      - {names: Reader.ReadByte Reader.ReadRune Reader.Seek Reader.UnreadByte Reader.UnreadRune, effects: w0, steps: "0"}
      - {names: Reader.Reset, effects: k1>0 w0, steps: "0"}
      - {names: Reader.Read, effects: w0 w1}
      - {names: Reader.ReadAt, effects: w1}
      - {names: Reader.WriteTo, effects: w0 b1, calls: true, steps: len(0)/8, bytes: 4*len(0)}
    refuse:
      - {names: Buffer.AvailableBuffer, why: 'it is about the room behind the contents, which is not stored when the request waits', instead: 'append to nil, and write that to the buffer'}
    hidden: {Buffer: bytes}
    types: {Buffer: saver, Reader: saver}
    vars: ErrTooLarge

  - path: cmp
    allow:
      - {names: Compare Less}
      - {names: Or, effects: r0}
    types: {Ordered: iface}

  - path: time
    allow:
      - {names: AfterFunc Sleep}
      - {names: Now, twin: t.Now}
      - {names: Since, twin: t.Since}
      - {names: Until, twin: t.Until}
      - {names: Unix, twin: Unix}
      - {names: UnixMilli, twin: UnixMilli}
      - {names: UnixMicro, twin: UnixMicro}
      - {names: Time.Local, twin: LocalTime}
      - {names: Date Duration.Abs Duration.Hours Duration.Microseconds Duration.Milliseconds Duration.Minutes Duration.Nanoseconds Duration.Round Duration.Seconds Duration.Truncate Time.After Time.Before Time.Compare Time.Equal Time.Clock Time.Date Time.Day Time.Hour Time.ISOWeek Time.IsDST Time.IsZero Time.Minute Time.Month Time.Nanosecond Time.Second Time.Sub Time.Unix Time.UnixMicro Time.UnixMilli Time.UnixNano Time.Weekday Time.Year Time.YearDay Time.Zone}
      - {names: FixedZone, twin: FixedZone, bytes: "256"}
      - {names: LoadLocation, twin: LoadLocation, steps: "4096", bytes: "256"}
      - {names: Parse, twin: ParseTime, bytes: len(1)+64}
      - {names: ParseInLocation, effects: r2, twin: ParseTimeIn, bytes: len(1)+64}
      - {names: ParseDuration, bytes: len(0)+64}
      - {names: Duration.String Month.String Weekday.String, bytes: "64"}
      - {names: Location.String Time.Add Time.AddDate Time.UTC Time.Round Time.Truncate Time.Location, effects: r0}
      - {names: Time.In, effects: r0 r1}
      - {names: Time.String Time.GoString, steps: "8", bytes: "128"}
      - {names: Time.Format, steps: len(1)/4+8, bytes: 8*len(1)+64}
      - {names: Time.AppendFormat, effects: s1 r1, steps: len(1)/64+len(2)/4+8, bytes: 2*len(1)+8*len(2)+64}
      - {names: Time.AppendBinary Time.AppendText, effects: s1 r1, steps: len(1)/64+8, bytes: 2*len(1)+64}
      - {names: Time.ZoneBounds, effects: r0, steps: "8"}
      - {names: Time.MarshalJSON Time.MarshalText Time.MarshalBinary Time.GobEncode, steps: "8", bytes: "64"}
      - {names: Time.UnmarshalJSON, effects: w0, twin: UnmarshalJSON, bytes: len(1)+64}
      - {names: Time.UnmarshalText, effects: w0, twin: UnmarshalText, bytes: len(1)+64}
      - {names: Time.UnmarshalBinary Time.GobDecode, effects: w0, twin: UnmarshalBinary, bytes: len(1)+64}
      - {names: ParseError.Error, steps: size(0)/8, bytes: 2*size(0)+64}
    refuse:
      - {names: LoadLocationFromTZData, why: 'two locations of one name could differ, and only the name is stored', instead: 'time.LoadLocation'}
    types: {Time: builtin, Duration: builtin, Month: value, Weekday: value, Location: text, ParseError: boxed, Timer: refused, Ticker: refused}
    vars: UTC Local

  - path: encoding/json
    allow:
      - {names: Marshal, calls: true, shows: json, twin: Marshal, steps: size(0)+8, bytes: 4*size(0)+64}
      - {names: MarshalIndent, calls: true, shows: json, twin: MarshalIndent, steps: size(0)+8, bytes: 8*size(0)+64}
      - {names: Unmarshal, effects: W1, calls: true, shows: json, twin: Unmarshal, steps: len(0)+8, bytes: 16*len(0)+64}
      - {names: Valid}
      - {names: NewDecoder, effects: k0>0 r0, calls: true, twin: NewDecoder, bytes: "512"}
      - {names: Decoder.Decode, effects: W0 W1, calls: true, shows: json, twin: Decode}
      - {names: Decoder.Token, effects: W0, calls: true}
      - {names: Decoder.More, effects: W0, calls: true}
      - {names: Decoder.Buffered, effects: r0, bytes: "64"}
      - {names: Decoder.InputOffset, steps: "1"}
      - {names: Decoder.UseNumber Decoder.DisallowUnknownFields, effects: w0, steps: "1"}
      - {names: NewEncoder, effects: k0>0 r0, calls: true, twin: NewEncoder, bytes: "256"}
      - {names: Encoder.Encode, effects: b0, calls: true, shows: json, twin: EncodeTo, steps: size(1)+8, bytes: 8*size(1)+64}
      - {names: Encoder.SetIndent, effects: w0, twin: SetIndent, steps: "1"}
      - {names: Encoder.SetEscapeHTML, effects: w0, steps: "1"}
      - {names: Delim.String, bytes: "8"}
      - {names: Number.String, steps: "0"}
      - {names: Number.Float64 Number.Int64, bytes: len(0)+64}
      - {names: RawMessage.MarshalJSON, effects: r0, steps: "0"}
      - {names: RawMessage.String RawMessage.Clone, bytes: 2*len(0)+8}
      - {names: RawMessage.UnmarshalJSON, effects: W0, bytes: 2*len(1)}
      - {names: Marshaler.MarshalJSON, effects: r0, calls: true}
      - {names: Unmarshaler.UnmarshalJSON, effects: W0, calls: true, twin: UnmarshalJSON}
      - {names: Compact HTMLEscape, effects: b0, steps: len(1)/2, bytes: 8*len(1)}
      - {names: Indent, effects: b0, steps: len(1)/2, bytes: 8*len(1), twin: Indent}
      - {names: SyntaxError.Error UnmarshalTypeError.Error UnsupportedTypeError.Error UnsupportedValueError.Error InvalidUnmarshalError.Error MarshalerError.Error, calls: true, steps: size(0)/8, bytes: 2*size(0)+64}
      - {names: MarshalerError.Unwrap UnmarshalTypeError.Unwrap, effects: r0}
    refuse:
      - {names: InvalidUTF8Error.* UnmarshalFieldError.*, why: 'it is deprecated', instead: 'use the errors that json returns today'}
      - {names: RawMessage.Compact RawMessage.Indent RawMessage.IsValid RawMessage.Format RawMessage.Canonicalize RawMessage.Kind, why: 'its options or results belong to package jsontext, whose costs are not known', instead: 'use json.Compact, json.Indent or json.Valid, or move this into a function with //sfc:pure'}
      - {names: Number.MarshalJSONTo Number.UnmarshalJSONFrom DefaultOptionsV1 CallMethodsWithLegacySemantics FormatByteArrayAsArray FormatBytesWithLegacySemantics FormatDurationAsNano MatchCaseSensitiveDelimiter MergeWithLegacySemantics OmitEmptyWithLegacySemantics ParseBytesWithLooseRFC4648 ParseTimeWithLooseRFC3339 ReportErrorsWithLegacySemantics StringifyWithLegacySemantics UnmarshalArrayFromAnyLength, why: 'it serves encoding/json/v2, whose costs are not known', instead: 'move this into a function with //sfc:pure'}
    types: {Number: value, RawMessage: value, Marshaler: iface, Unmarshaler: iface, SyntaxError: boxed, UnmarshalTypeError: boxed, UnsupportedTypeError: boxed, UnsupportedValueError: boxed, InvalidUnmarshalError: boxed, MarshalerError: boxed, Decoder: local, Encoder: local, Token: iface, Delim: value, InvalidUTF8Error: refused, UnmarshalFieldError: refused}

  - path: encoding
    allow:
      - {names: TextMarshaler.MarshalText BinaryMarshaler.MarshalBinary, calls: true}
      - {names: TextAppender.AppendText BinaryAppender.AppendBinary, effects: s1 r1, calls: true}
      - {names: TextUnmarshaler.UnmarshalText, effects: W0, calls: true, twin: UnmarshalText}
      - {names: BinaryUnmarshaler.UnmarshalBinary, effects: W0, calls: true, twin: UnmarshalBinary}
    types: {TextMarshaler: iface, BinaryMarshaler: iface, TextUnmarshaler: iface, BinaryUnmarshaler: iface, TextAppender: iface, BinaryAppender: iface}

  - path: encoding/binary
    allow:
      - {names: Uvarint Varint ByteOrder.Uint16 ByteOrder.Uint32 ByteOrder.Uint64 ByteOrder.String AppendByteOrder.String littleEndian.Uint16 littleEndian.Uint32 littleEndian.Uint64 littleEndian.String bigEndian.Uint16 bigEndian.Uint32 bigEndian.Uint64 bigEndian.String, steps: "0"}
      - {names: PutUvarint PutVarint, effects: w0, steps: "0"}
      - {names: ReadUvarint ReadVarint, effects: W0, calls: true, steps: "8"}
      - {names: AppendUvarint AppendVarint, effects: s0 r0, bytes: 2*len(0)+16}
      - {names: ByteOrder.PutUint16 ByteOrder.PutUint32 ByteOrder.PutUint64 littleEndian.PutUint16 littleEndian.PutUint32 littleEndian.PutUint64 bigEndian.PutUint16 bigEndian.PutUint32 bigEndian.PutUint64, effects: w1, steps: "0"}
      - {names: AppendByteOrder.AppendUint16 AppendByteOrder.AppendUint32 AppendByteOrder.AppendUint64 littleEndian.AppendUint16 littleEndian.AppendUint32 littleEndian.AppendUint64 bigEndian.AppendUint16 bigEndian.AppendUint32 bigEndian.AppendUint64, effects: s1 r1, bytes: 2*len(1)+16}
      - {names: Size, shows: binary, twin: BinarySize, steps: "8"}
      - {names: Read, effects: W0 W2, calls: true, shows: binary, twin: BinaryRead, steps: "8", bytes: "256"}
      - {names: Write, effects: b0, calls: true, shows: binary, twin: BinaryWrite, steps: "8", bytes: "256"}
      - {names: Decode, effects: W2, shows: binary, twin: BinaryDecode, steps: "8", bytes: "256"}
      - {names: Encode, effects: w0, shows: binary, twin: BinaryEncode, steps: "8", bytes: "256"}
      - {names: Append, effects: s0 r0, shows: binary, twin: BinaryAppend, steps: "8", bytes: "256"}
    types: {ByteOrder: iface, AppendByteOrder: iface}
    vars: BigEndian LittleEndian

  - path: hash
    allow:
      - {names: Hash.Sum, effects: s1 r1, steps: len(1)/8+64, bytes: 2*len(1)+512}
      - {names: Hash.Reset, effects: W0}
      - {names: Hash.Size Hash.BlockSize Hash32.Sum32 Hash64.Sum64}
      - {names: Cloner.Clone, calls: true, steps: "8", bytes: "1024"}
    refuse:
      - {names: XOF.*, why: 'no function that is allowed returns one', instead: 'crypto/sha512'}
    types: {Hash: iface, Hash32: iface, Hash64: iface, Cloner: iface, XOF: refused}

  - path: hash/fnv
    allow:
      - {names: New32 New32a New64 New64a New128 New128a, bytes: "64"}

  - path: hash/crc32
    allow:
      - {names: ChecksumIEEE Checksum Update}
      - {names: New NewIEEE, bytes: "64"}
      - {names: MakeTable, steps: "64", bytes: "1024"}
    types: {Table: boxed}
    vars: IEEETable

  - path: crypto/sha256
    allow:
      - {names: Sum256 Sum224, steps: len(0)/8+16}
      - {names: New New224, bytes: "256"}

  - path: crypto/sha1
    allow:
      - {names: Sum, steps: len(0)/8+16}
      - {names: New, bytes: "256"}

  - path: crypto/sha512
    allow:
      - {names: Sum512 Sum384 Sum512_224 Sum512_256, steps: len(0)/8+16}
      - {names: New New384 New512_224 New512_256, bytes: "256"}

  - path: crypto/md5
    allow:
      - {names: Sum, steps: len(0)/8+16}
      - {names: New, bytes: "256"}

  - path: crypto/hmac
    allow:
      - {names: New, effects: W0 r0, calls: true, twin: NewHMAC, steps: len(1)/8+64, bytes: "1024"}
      - {names: Equal}

  - path: regexp
    allow:
      - {names: Compile CompilePOSIX MustCompile MustCompilePOSIX, steps: 256*len(0)+64, bytes: 2048*len(0)+1024}
      - {names: QuoteMeta, bytes: 2*len(0)}
      - {names: MatchString, twin: RegexpMatchString, steps: 256*len(0)+64, bytes: 2048*len(0)+1024}
      - {names: Match, twin: RegexpMatch, steps: 256*len(0)+64, bytes: 2048*len(0)+1024}
      - {names: Regexp.String Regexp.NumSubexp Regexp.SubexpIndex Regexp.LiteralPrefix}
      - {names: Regexp.SubexpNames, effects: r0}
      - {names: Regexp.Longest, effects: w0}
      - {names: Regexp.MatchString Regexp.Match, steps: len(0)*len(1)/64+8}
      - {names: Regexp.FindString Regexp.FindStringIndex Regexp.FindIndex Regexp.FindStringSubmatch Regexp.FindStringSubmatchIndex Regexp.FindSubmatchIndex, steps: len(0)*len(1)/64+8, bytes: len(0)}
      - {names: Regexp.Find Regexp.FindSubmatch, effects: r1, steps: len(0)*len(1)/64+8, bytes: len(0)}
      - {names: Regexp.FindAllString Regexp.FindAllStringIndex Regexp.FindAllIndex Regexp.FindAllStringSubmatch Regexp.FindAllStringSubmatchIndex Regexp.FindAllSubmatchIndex, steps: len(0)*len(1)/64+8, bytes: result*len(0)/16}
      - {names: Regexp.FindAll Regexp.FindAllSubmatch, effects: r1, steps: len(0)*len(1)/64+8, bytes: result*len(0)/16}
      - {names: Regexp.ReplaceAllString Regexp.ReplaceAllLiteralString Regexp.ReplaceAll Regexp.ReplaceAllLiteral, steps: len(0)*len(1)/64+len(1)*len(2)/16+8, bytes: len(1)+len(1)*len(2)+len(2)}
      - {names: Regexp.ReplaceAllStringFunc Regexp.ReplaceAllFunc, calls: true, steps: len(0)*len(1)/64+8, bytes: 2*result+len(1)}
      - {names: Regexp.Split, steps: len(0)*len(1)/64+8, bytes: result}
      - {names: Regexp.Expand Regexp.ExpandString, effects: s1 r1, steps: len(1)/64+len(2)*len(3)/64+8, bytes: 2*len(1)+2*len(2)*len(3)+2*len(2)}
      - {names: Regexp.Copy, effects: r0, bytes: "256"}
      - {names: Regexp.MarshalText, steps: len(0)/8, bytes: len(0)+64}
      - {names: Regexp.AppendText, effects: s1 r1, steps: len(0)/8, bytes: len(0)+2*len(1)+64}
      - {names: Regexp.UnmarshalText, effects: w0, steps: 256*len(1)+64, bytes: 2048*len(1)+1024}
    refuse:
      - {names: MatchReader Regexp.MatchReader Regexp.FindReaderIndex Regexp.FindReaderSubmatchIndex, why: 'nothing is known about its time before it has read everything', instead: 'read with io.ReadAll, and use Regexp.Match or Regexp.FindIndex'}
    hidden: {Regexp: lent}
    types: {Regexp: text}

  - path: math/big
    allow:
      - {names: NewInt NewRat, steps: "2", bytes: "64"}
      - {names: Int.Cmp Int.CmpAbs Int.Sign Int.Int64 Int.Uint64 Int.IsInt64 Int.IsUint64 Int.BitLen Int.Bit Int.TrailingZeroBits, steps: len(0)/64}
      - {names: Int.Set Int.Abs Int.Neg Int.Not Int.Rsh Rat.Set Rat.SetInt Rat.Abs Rat.Neg Rat.Inv, effects: w0 r0, steps: len(1)/32, bytes: 2*len(1)}
      - {names: Int.SetInt64 Int.SetUint64 Rat.Num Rat.Denom, effects: w0 r0, bytes: "64"}
      - {names: Int.Add Int.Sub Int.And Int.AndNot Int.Or Int.Xor, effects: w0 r0, steps: len(1)/32+len(2)/32, bytes: 2*len(1)+2*len(2)}
      - {names: Int.Mul Int.Div Int.Mod Int.Quo Int.Rem, effects: w0 r0, steps: len(1)*len(2)/512+2, bytes: 4*len(1)+4*len(2)}
      - {names: Int.DivMod Int.QuoRem Int.Divide, effects: w0 w3 r0 r3, steps: len(1)*len(2)/512+2, bytes: 4*len(1)+4*len(2)}
      - {names: Int.GCD, effects: w0 w1 w2 r0, steps: len(3)*len(4)/16+8, bytes: 8*len(3)+8*len(4)}
      - {names: Int.ModInverse, effects: w0 r0, steps: len(1)*len(2)/16+len(2)*len(2)/16, bytes: 8*len(1)+8*len(2)}
      - {names: Int.Exp, effects: w0 r0, twin: IntExp}
      - {names: Int.MulRange, effects: w0 r0, twin: IntMulRange}
      - {names: Int.Binomial, effects: w0 r0, twin: IntBinomial}
      - {names: Int.Sqrt, effects: w0 r0, steps: len(1)*len(1)/64+8, bytes: 8*len(1)}
      - {names: Int.Lsh Int.SetBit, effects: w0 r0, steps: len(1)/32+arg(2)/1024, bytes: 2*len(1)+arg(2)/8}
      - {names: Int.SetBits, effects: w0 r0, fresh: true}
      - {names: Int.SetBytes, effects: w0 r0, bytes: 2*len(1)+64}
      - {names: Int.SetString, effects: w0 r0, steps: len(1)*len(1)/512+4, bytes: 2*len(1)+64}
      - {names: Int.Bytes, steps: len(0)/32, bytes: 2*len(0)}
      - {names: Int.FillBytes, effects: w1 r1, steps: len(0)/32+len(1)/32}
      - {names: Int.String Int.Text Int.MarshalText Int.MarshalJSON Rat.String Rat.RatString Rat.MarshalText, steps: len(0)*len(0)/128+4, bytes: 8*len(0)}
      - {names: Int.Rand, effects: w0 W1 r0, calls: true, steps: len(2)/8+8, bytes: 4*len(2)+64}
      - {names: Int.Float64, steps: len(0)/64+8, bytes: "64"}
      - {names: Accuracy.String RoundingMode.String, steps: "1", bytes: "64"}
      - {names: Int.Format, effects: W1, calls: true, steps: len(0)*len(0)/128+8, bytes: 16*len(0)+64}
      - {names: Int.GobEncode Rat.GobEncode, steps: len(0)/32+4, bytes: 4*len(0)+64}
      - {names: Int.GobDecode Rat.GobDecode, effects: w0, steps: len(1)/32+4, bytes: 4*len(1)+64}
      - {names: Rat.AppendText, effects: s1 r1, steps: len(0)*len(0)/128+4, bytes: 8*len(0)+2*len(1)}
      - {names: Rat.UnmarshalText, effects: w0, twin: RatUnmarshalText}
      - {names: Rat.FloatPrec, steps: len(0)*len(0)/16+16, bytes: 16*len(0)+256}
      - {names: Int.Append Int.AppendText, effects: s1 r1, steps: len(0)*len(0)/128+4, bytes: 8*len(0)+2*len(1)}
      - {names: Int.UnmarshalText Int.UnmarshalJSON, effects: w0, steps: len(1)*len(1)/512+4, bytes: 2*len(1)+64}
      - {names: Int.ProbablyPrime, steps: len(0)*len(0)*len(0)/64+len(0)*len(0)*len(0)*arg(1)/64, bytes: 64*len(0)}
      - {names: Jacobi, steps: len(0)*len(1)/16+8, bytes: 8*len(0)+8*len(1)}
      - {names: Rat.Sign Rat.IsInt Rat.Float32 Rat.Float64, steps: len(0)/32}
      - {names: Rat.Cmp, steps: len(0)*len(1)/256+2, bytes: 8*len(0)+8*len(1)}
      - {names: Rat.SetInt64 Rat.SetUint64, effects: w0 r0, steps: "4", bytes: "128"}
      - {names: Rat.SetFloat64 Rat.SetFrac64, effects: w0 r0, steps: "32", bytes: "512"}
      - {names: Rat.SetFrac, effects: w0 r0, steps: len(1)*len(2)/16+8, bytes: 8*len(1)+8*len(2)}
      - {names: Rat.Add Rat.Sub Rat.Mul Rat.Quo, effects: w0 r0, steps: len(1)*len(2)/8+len(1)*len(1)/16+len(2)*len(2)/16, bytes: 16*len(1)+16*len(2)}
      - {names: Rat.SetString, effects: w0 r0, twin: RatSetString}
      - {names: Rat.FloatString, steps: len(0)*len(0)/64+arg(1)*arg(1)/512+arg(1)*len(0)/128+4, bytes: 8*len(0)+8*arg(1)}
    refuse:
      - {names: NewFloat ParseFloat Float.* ErrNaN.*, why: 'a sum of a large and a small number can take gigabytes, whatever their precision', instead: 'big.Rat, or float64'}
      - {names: Int.Scan Rat.Scan, why: 'a number with a large exponent can take gigabytes, and it is not known before it has been read', instead: 'Int.SetString and Rat.SetString'}
      - {names: Int.ModSqrt, why: 'it may run for ever if the modulus is not a prime', instead: 'Int.Exp(x, (p+1)/4, p) for a prime p with p%4 == 3'}
      - {names: Int.Bits, why: 'it exposes the memory of the number', instead: 'Int.Bytes'}
    hidden: {Int: digits, Rat: digits}
    types: {Int: text, Rat: text, Word: value, Float: refused, Accuracy: value, RoundingMode: value, ErrNaN: refused}

  - path: crypto/rand # a request that is run again may draw other numbers, but nobody has seen the first ones
    allow:
      - {names: Text, steps: "16", bytes: "32"}
      - {names: Read, effects: w0, steps: len(0)/16+16}
      - {names: Int, effects: W0, calls: true, steps: len(1)+16, bytes: 4*len(1)+64}
    refuse:
      - {names: Prime, why: 'its time has no bound that is known before the call', instead: 'draw with rand.Int, and test the number with ProbablyPrime'}
    vars: Reader

  - path: io
    allow: # in programs that do not import the package: methods of hash.Hash, and of what json.Decoder.Buffered returns
      - {names: Writer.Write, effects: b0, calls: true, bytes: 2*len(1)}
      - {names: Reader.Read, effects: W0 w1, calls: true}
    types: {Writer: iface, Reader: iface}
    vars: EOF ErrUnexpectedEOF ErrShortBuffer ErrShortWrite ErrNoProgress ErrClosedPipe

  - path: log
    allow:
      - {names: Print Println, debug: true, calls: true, steps: size(0)/4+8, bytes: 4*size(0)}
      - {names: Printf, debug: true, calls: true, steps: pad(0)/8+size(1)/4+8, bytes: pad(0)+4*size(1)}
      - {names: Panic, calls: true, shows: print, steps: size(0)/4+8, bytes: 4*size(0), twin: LogPanic}
      - {names: Panicln, calls: true, shows: print, steps: size(0)/4+8, bytes: 4*size(0), twin: LogPanicln}
      - {names: Panicf, calls: true, shows: format, steps: pad(0)/8+size(1)/4+8, bytes: pad(0)+4*size(1), twin: LogPanicf}
    refuse:
      - {names: Fatal, initial: true, calls: true, twin: LogFatal, code: SF1303, why: 'it ends the process, and with it every other request', instead: 'return an error, or panic: either rolls back this request'}
      - {names: Fatalf, initial: true, calls: true, twin: LogFatalf, code: SF1303, why: 'it ends the process, and with it every other request', instead: 'return an error, or panic: either rolls back this request'}
      - {names: Fatalln, initial: true, calls: true, twin: LogFatalln, code: SF1303, why: 'it ends the process, and with it every other request', instead: 'return an error, or panic: either rolls back this request'}
      - {names: Logger.Fatal Logger.Fatalf Logger.Fatalln, code: SF1303, why: 'it ends the process, and with it every other request', instead: 'return an error, or panic: either rolls back this request'}
      - {names: Default Flags New Output Prefix SetFlags SetOutput SetPrefix Writer Logger.*, why: 'the target decides where its log goes; it adds entity, method and request id itself', instead: 'log.Printf, or slog.Info'}

  - path: log/slog
    allow:
      - {names: Debug Info Warn Error, debug: true, calls: true, steps: size(1)/4+16, bytes: 4*size(1)+len(0)}
      - {names: DebugContext InfoContext WarnContext ErrorContext, debug: true, calls: true, steps: size(1)/4+16, bytes: 4*size(1)+len(0)}
      - {names: Log LogAttrs, debug: true, calls: true, steps: size(2)/4+16, bytes: 4*size(2)+len(1)}
      - {names: Any Group GroupAttrs, effects: r1, calls: true, steps: len(1)/8+1, bytes: 4*len(1)+64}
      - {names: AnyValue GroupValue, effects: r0, calls: true, steps: len(0)/8+1, bytes: 4*len(0)+64}
      - {names: BoolValue DurationValue Float64Value Int64Value IntValue StringValue TimeValue Uint64Value, steps: "1", bytes: "64"}
      - {names: Value.Any Value.Group Value.LogValuer, effects: r0, bytes: "64"}
      - {names: Value.Resolve LogValuer.LogValue, effects: r0, calls: true, steps: "16", bytes: "64"}
      - {names: Value.Bool Value.Duration Value.Float64 Value.Int64 Value.Kind Value.Time Value.Uint64, steps: "1"}
      - {names: Value.Equal Attr.Equal, steps: size(0)/8+4}
      - {names: Value.String Attr.String, calls: true, steps: size(0)/4+8, bytes: 4*size(0)+64}
      - {names: Kind.String Level.String Level.Level Level.MarshalJSON Level.MarshalText Leveler.Level, calls: true, steps: "4", bytes: "64"}
      - {names: Level.AppendText, effects: s1 r1, steps: len(1)/64+4, bytes: 2*len(1)+64}
      - {names: Level.UnmarshalJSON Level.UnmarshalText, effects: w0, bytes: len(1)+64}
      - {names: Bool Int Int64 Uint64 Float64 String Time Duration, bytes: "64"}
    refuse:
      - {names: New NewJSONHandler NewLogLogger NewMultiHandler NewRecord NewTextHandler SetDefault SetLogLoggerLevel Logger.* Handler.* HandlerOptions.* JSONHandler.* MultiHandler.* TextHandler.* Record.* Source.* LevelVar.*, why: 'the target decides where its log goes and in which form', instead: 'slog.Info("text", "key", value), or a logger that one function makes, without ReplaceAttr: `slog.New(slog.NewJSONHandler(os.Stderr, nil))`'}
    hidden: {Value: lent}
    types: {Attr: saver, Value: saver, Kind: value, Level: value, Leveler: iface, LogValuer: iface}

  - path: os
    refuse:
      - {names: Getenv, initial: true, twin: Getenv, code: SF1303, why: 'only the initialization of packages can read the environment', instead: 'read it into a package variable, and use that: `var region = os.Getenv("REGION")`'}
      - {names: LookupEnv, initial: true, twin: LookupEnv, code: SF1303, why: 'only the initialization of packages can read the environment', instead: 'read it into a package variable, and use that: `var region = os.Getenv("REGION")`'}
      - {names: ExpandEnv, initial: true, twin: ExpandEnv, code: SF1303, why: 'only the initialization of packages can read the environment', instead: 'read it into a package variable, and use that: `var region = os.Getenv("REGION")`'}
      - {names: Exit, initial: true, twin: Exit, code: SF1303, why: 'it ends the process, and with it every other request', instead: 'return an error, or panic: either rolls back this request'}
      - {names: Stderr, initial: true, twin: Stderr, code: SF1303, why: 'the target decides where its log goes', instead: 'log.Printf, or slog.Info'}

  - path: context
    allow:
      - {names: Context.Deadline Context.Err Background TODO}
    refuse:
      - {names: AfterFunc, why: 'it cannot be stored with a process that waits', instead: 'start a goroutine that waits for ctx.Done()'}
    types: {Context: builtin}
    vars: Canceled DeadlineExceeded

  - path: path
    allow:
      - {names: Base Clean Dir Ext IsAbs Split, bytes: 2*len(0)}
      - {names: Join, steps: size(0)/4, bytes: 4*size(0)}
      - {names: Match, steps: len(0)*len(1)/4+8}
    vars: ErrBadPattern

  - path: html
    allow:
      - {names: EscapeString UnescapeString, bytes: 6*len(0)}

  - path: text/template
    allow:
      - {names: New, steps: "16", bytes: "1024"}
      - {names: Must, effects: r0, calls: true, steps: "0"}
      - {names: Template.Parse, effects: W0 r0, twin: templates.Parse, steps: 2*len(1)+64, bytes: 64*len(1)+2048}
      - {names: Template.Delims, effects: w0 r0, steps: "1"}
      - {names: Template.Option, effects: W0 r0}
      - {names: Template.Lookup, effects: r0}
      - {names: Template.Name, steps: "0"}
      - {names: HTMLEscapeString JSEscapeString, steps: len(0), bytes: 12*len(0)}
      - {names: HTMLEscape JSEscape, effects: b0, calls: true, steps: len(1), bytes: 12*len(1)}
      - {names: Template.New, effects: W0 r0, steps: "16", bytes: "1024"}
      - {names: Template.Clone, twin: templates.Clone, steps: "16", bytes: "1024"}
      - {names: Template.Execute, effects: b1, calls: true, shows: template, twin: templates.Execute, steps: "256", bytes: "4096"}
      - {names: Template.ExecuteTemplate, effects: b1, calls: true, shows: template, twin: templates.ExecuteTemplate, steps: len(2)/8+256, bytes: 4*len(2)+4096}
    refuse:
      - {names: Template.Funcs FuncMap.*, why: 'templates cannot call functions of the program', instead: 'execute the template in a function with //sfc:pure'}
      - {names: ParseFiles ParseFS ParseGlob Template.ParseFiles Template.ParseFS Template.ParseGlob, code: SF1303, why: 'it reads files', instead: 'embed each file in a variable of type string by `//go:embed`, and call Parse'}
      - {names: Template.Templates Template.DefinedTemplates, why: 'the order of the templates differs from run to run', instead: 'Template.Lookup'}
      - {names: Template.AddParseTree, why: 'a parse tree can contain itself', instead: 'Template.New and Template.Parse'}
      - {names: HTMLEscaper JSEscaper URLQueryEscaper IsTrue, why: 'it looks into values by reflection, references included', instead: 'HTMLEscapeString, JSEscapeString or url.QueryEscape; compare a value with its zero value'}
      - {names: ExecError.*, why: 'it is made anew, with the names that types have in the source', instead: 'use the text of the error'}
    types: {Template: local, FuncMap: refused, ExecError: refused}

  - path: html/template
    allow:
      - {names: New, steps: "16", bytes: "1024"}
      - {names: Must, effects: r0, calls: true, steps: "0"}
      - {names: Template.Parse, effects: W0 r0, twin: templates.Parse, steps: 2*len(1)+64, bytes: 64*len(1)+2048}
      - {names: Template.Delims, effects: W0 r0, steps: "1"}
      - {names: Template.Option, effects: W0 r0}
      - {names: Template.Lookup, effects: r0}
      - {names: Template.Name, steps: "0"}
      - {names: HTMLEscapeString JSEscapeString, steps: len(0), bytes: 12*len(0)}
      - {names: HTMLEscape JSEscape, effects: b0, calls: true, steps: len(1), bytes: 12*len(1)}
      - {names: Template.New, effects: W0 r0, steps: "16", bytes: "2048"}
      - {names: Template.Clone, effects: W0, twin: templates.CloneHTML, steps: "16", bytes: "2048"}
      - {names: Template.Execute, effects: b1, calls: true, shows: template, twin: templates.ExecuteHTML, steps: "512", bytes: "8192"}
      - {names: Template.ExecuteTemplate, effects: b1, calls: true, shows: template, twin: templates.ExecuteHTMLTemplate, steps: len(2)/8+512, bytes: 4*len(2)+8192}
    refuse:
      - {names: Template.Funcs, why: 'templates cannot call functions of the program', instead: 'execute the template in a function with //sfc:pure'}
      - {names: ParseFiles ParseFS ParseGlob Template.ParseFiles Template.ParseFS Template.ParseGlob, code: SF1303, why: 'it reads files', instead: 'embed each file in a variable of type string by `//go:embed`, and call Parse'}
      - {names: Template.Templates Template.DefinedTemplates, why: 'the order of the templates differs from run to run', instead: 'Template.Lookup'}
      - {names: Template.AddParseTree, why: 'a parse tree can contain itself', instead: 'Template.New and Template.Parse'}
      - {names: HTMLEscaper JSEscaper URLQueryEscaper IsTrue, why: 'it looks into values by reflection, references included', instead: 'HTMLEscapeString, JSEscapeString or url.QueryEscape; compare a value with its zero value'}
      - {names: Error.* ErrorCode.*, why: 'it is made anew, with the names that types have in the source', instead: 'use the text of the error'}
    types: {Template: local, CSS: value, HTML: value, HTMLAttr: value, JS: value, JSStr: value, Srcset: value, URL: value, Error: refused, ErrorCode: refused}

  - path: net/http
    allow:
      - {names: StatusText}
      - {names: Header.Get, steps: len(1)/8+4, bytes: 2*len(1)+16}
      - {names: Header.Values, effects: r0, steps: len(1)/8+4, bytes: 2*len(1)+16}
    types: {Header: saver}

  - path: net/mail
    allow:
      - {names: ParseAddress ParseAddressList, steps: len(0)+len(0)*len(0)/1024+16, bytes: 32*len(0)+len(0)*len(0)/32+256}
      - {names: ParseDate, twin: ParseMailDate, steps: 16*len(0)+256, bytes: 256*len(0)+8192}
      - {names: Address.String, steps: size(0)/2+8, bytes: 16*size(0)+64}
    refuse:
      - {names: AddressParser.*, why: 'it calls the functions in its field WordDecoder', instead: 'mail.ParseAddress or mail.ParseAddressList'}
      - {names: ReadMessage Message.* Header.*, why: 'a message keeps a reader that cannot be stored', instead: 'split the header into lines, and call mail.ParseAddressList or mail.ParseDate'}
    types: {Address: value, AddressParser: refused, Header: refused, Message: refused}

  - path: net/netip
    allow:
      - {names: AddrFrom16 AddrFrom4 AddrFromSlice IPv4Unspecified IPv6LinkLocalAllNodes IPv6LinkLocalAllRouters IPv6Loopback IPv6Unspecified AddrPortFrom PrefixFrom}
      - {names: ParseAddr MustParseAddr ParseAddrPort MustParseAddrPort ParsePrefix MustParsePrefix, steps: len(0)/8+8, bytes: 4*len(0)+256}
      - {names: Addr.As16 Addr.As4 Addr.BitLen Addr.Compare Addr.Is4 Addr.Is4In6 Addr.Is6 Addr.IsGlobalUnicast Addr.IsInterfaceLocalMulticast Addr.IsLinkLocalMulticast Addr.IsLinkLocalUnicast Addr.IsLoopback Addr.IsMulticast Addr.IsPrivate Addr.IsUnspecified Addr.IsValid Addr.Less Addr.Next Addr.Prefix Addr.Prev Addr.Unmap Addr.Zone, steps: size(0)/64+2}
      - {names: Addr.AsSlice Addr.MarshalBinary Addr.MarshalText Addr.String Addr.StringExpanded AddrPort.MarshalBinary AddrPort.MarshalText AddrPort.String Prefix.MarshalBinary Prefix.MarshalText Prefix.String, steps: size(0)/8+8, bytes: 4*size(0)+128}
      - {names: Addr.WithZone, steps: len(1)/8+8, bytes: len(1)+128}
      - {names: Addr.AppendBinary Addr.AppendText Addr.AppendTo AddrPort.AppendBinary AddrPort.AppendText AddrPort.AppendTo Prefix.AppendBinary Prefix.AppendText Prefix.AppendTo, effects: s1 r1, steps: size(0)/8+len(1)/64+8, bytes: 4*size(0)+2*len(1)+128}
      - {names: Addr.UnmarshalBinary Addr.UnmarshalText AddrPort.UnmarshalBinary AddrPort.UnmarshalText Prefix.UnmarshalBinary Prefix.UnmarshalText, effects: w0, steps: len(1)/8+8, bytes: 4*len(1)+256}
      - {names: AddrPort.Addr AddrPort.Compare AddrPort.IsValid AddrPort.Port Prefix.Addr Prefix.Bits Prefix.Compare Prefix.Contains Prefix.IsSingleIP Prefix.IsValid Prefix.Masked Prefix.Overlaps, steps: size(0)/64+2}
    types: {Addr: binary, AddrPort: binary, Prefix: binary}

  - path: runtime
    allow:
      - {names: Error.RuntimeError, calls: true}
    types: {Error: iface}

# Packages that are refused as a whole. The first pattern that matches counts. PATH/* matches everything below PATH.
refused:
  - {names: net/http net net/*, code: SF1303, why: 'a request may be run again after a crash, and a network call cannot be taken back', instead: 'put the code that uses the network into a function with //sfc:outside, and call that from a process (docs/guides/services.md); or return what is to be sent, and let the client send it'}
  - {names: os os/*, code: SF1303, why: 'files, environment and processes belong to one machine; they are not rolled back and not there after a move', instead: 'put it into a function with //sfc:outside, and call that from a process (docs/guides/services.md); or take what you need as an argument of the method'}
  - {names: syscall syscall/* runtime/cgo, code: SF1303, why: 'it talks to the operating system', instead: 'take what you need as an argument of the method'}
  - {names: io/fs io/ioutil embed, code: SF1303, why: 'it reads files', instead: 'take the contents as an argument, or embed the file in a variable of type string by `//go:embed`'}
  - {names: database/sql database/*, code: SF1303, why: 'a database of its own does not commit and roll back with the request', instead: 'keep the data in entities: they are the database'}
  - {names: sync/atomic sync, code: SF1305, why: 'its state can be neither stored nor rolled back', instead: 'use a lazy package variable or a pool only in functions with //sfc:pure; otherwise use plain variables and maps, since neither requests nor the goroutines of a process run at the same time, and wait with a channel, sync.Mutex or sync.WaitGroup'}
  - {names: reflect, code: SF1306, why: 'it can reach fields, types and addresses that sfc has to know about before it runs the program', instead: 'move this into a function with //sfc:pure'}
  - {names: unsafe, code: SF1206, why: 'it shows addresses of memory', instead: 'ordinary conversions, encoding/binary, math.Float64bits'}
  - {names: runtime runtime/* debug/* plugin weak unique, code: SF1306, why: 'it shows the process that happens to run the request, not the program', instead: 'nothing: a request has no process of its own'}
  - {names: hash/maphash, code: SF1307, why: 'its seed is different in every process', instead: 'hash/fnv or crypto/sha256'}
  - {names: path/filepath, why: 'its answers depend on the operating system', instead: 'package path'}
  - {names: testing testing/*, why: 'it belongs into _test.go files', instead: 'move the helper into a _test.go file'}
  - {names: flag expvar, code: SF1303, why: 'the command line belongs to one process', instead: 'take the value as an argument, or keep it in an entity'}
  - {names: log/syslog, code: SF1303, why: 'it talks to another process', instead: 'log.Printf, which goes to the log of the target'}
