fn main() -> std::io::Result<()> {
    // With default stubs a call that is left out is answered with UNIMPLEMENTED.
    tonic_build::configure()
        .generate_default_stubs(true)
        .compile_protos(&["paxos.proto"], &["."])
}
